#include "sim/programs/host/host_record.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kRecentLinesKept = 3;
constexpr std::size_t kRecentErrorsKept = 2;
constexpr std::size_t kKeptLogBytesMax = 256U << 20U;

bool looks_like_error(std::string line) {
  constexpr std::array kWords{"error", "exception", "panic", "fatal", "assert", "fail", "corrupt", "cannot"};
  std::ranges::transform(line, line.begin(),
                         [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); });
  // Stack frames are indented.
  return !line.starts_with(' ') &&
         std::ranges::any_of(kWords, [&](const char* word) { return line.contains(word); });
}

}  // namespace

void PropertyRecord::add(const PropertyRecord& other) {
  for (const auto flag :
       {&PropertyRecord::is_named, &PropertyRecord::has_held, &PropertyRecord::holds_unless_broken,
        &PropertyRecord::is_broken, &PropertyRecord::is_violation, &PropertyRecord::can_be_disabled,
        &PropertyRecord::must_be_reached, &PropertyRecord::is_reached, &PropertyRecord::may_fail})
    this->*flag = this->*flag || other.*flag;
}

void HostRecord::add_recent(const std::string& line) {
  recent_log.push_back(excerpt(line, 200));
  if (recent_log.size() > kRecentLinesKept) recent_log.pop_front();
  if (looks_like_error(recent_log.back())) recent_errors.push_back(recent_log.back());
  if (recent_errors.size() > kRecentErrorsKept) recent_errors.pop_front();
}

void HostRecord::keep_line(const std::string& line) {
  if (log.size() < kKeptLogBytesMax) log += line + '\n';
}

std::string HostRecord::last_words() const {
  if (recent_log.empty()) return "; it printed nothing";
  std::string text;
  for (const std::string& error : recent_errors)
    if (std::ranges::count(recent_log, error) == 0)
      text += (text.empty() ? "; its last errors: " : " | ") + error;
  return fmt::format("{}; it last printed: {}", text, fmt::join(recent_log, " | "));
}

}  // namespace pawl::sim::external
