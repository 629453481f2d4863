#include "core/base/utc_text.h"

#include <algorithm>
#include <cstdint>

namespace pawl {
namespace {

bool is_leap_year(std::int64_t year) { return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0); }

std::int64_t days_in_month(std::int64_t year, std::int64_t month) {
  if (month == 2) return is_leap_year(year) ? 29 : 28;
  return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31;
}

std::int64_t days_in_year(std::int64_t year) { return is_leap_year(year) ? 366 : 365; }

std::string two_digits(std::int64_t number) { return (number < 10 ? "0" : "") + std::to_string(number); }

std::string date_and_time(std::int64_t second) {
  constexpr std::int64_t kSecondsPerDay = 86'400;
  std::int64_t days = second / kSecondsPerDay;
  std::int64_t year = 1970;
  for (; days >= days_in_year(year); ++year) days -= days_in_year(year);
  std::int64_t month = 1;
  for (; days >= days_in_month(year, month); ++month) days -= days_in_month(year, month);
  return std::to_string(year) + '-' + two_digits(month) + '-' + two_digits(days + 1) + 'T' +
         two_digits(second / 3600 % 24) + ':' + two_digits(second / 60 % 60) + ':' + two_digits(second % 60);
}

}  // namespace

std::string utc_second_after(WallTime time) {
  return date_and_time(std::max<std::int64_t>(time.ns, 0) / seconds(1).ns + 1) + 'Z';
}

std::string utc_microsecond(std::uint64_t time_us) {
  constexpr std::uint64_t kMillion = 1'000'000;
  return date_and_time(static_cast<std::int64_t>(time_us / kMillion)) + '.' +
         std::to_string(kMillion + time_us % kMillion).substr(1) + 'Z';
}

}  // namespace pawl
