#include "core/machine/store/decimal.h"

#include <algorithm>
#include <charconv>

namespace pawl::store {
namespace {

/// In units of 1e-17.
using Fixed = __int128_t;
constexpr std::size_t kPlaces = 17;
constexpr std::size_t kDigitsMax = 20 + kPlaces;

/// Removes a sign and returns whether it was a minus.
bool take_sign(std::string_view& text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  return is_negative;
}

bool are_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

Fixed value_of_digits(std::string_view digits, bool is_negative) {
  Fixed value = 0;
  for (const char digit : digits) value = value * 10 + (digit - '0');
  return is_negative ? -value : value;
}

std::optional<Fixed> parse_fixed(std::string_view text) {
  const bool is_negative = take_sign(text);
  const std::size_t mark = text.find_first_of("eE");
  std::string_view exponent = mark == std::string_view::npos ? "0" : text.substr(mark + 1);
  const bool shifts_right = take_sign(exponent);
  std::string digits(text.substr(0, mark));
  const std::size_t point = std::min(digits.find('.'), digits.size());
  digits.erase(point, 1);
  if (!are_digits(digits) || !are_digits(exponent) || exponent.size() > 4) return std::nullopt;
  const Fixed length = Fixed{point + kPlaces} + value_of_digits(exponent, shifts_right);
  digits.resize(static_cast<std::size_t>(std::max<Fixed>(length, 0)), '0');
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.size() > kDigitsMax) return std::nullopt;
  return value_of_digits(digits, is_negative);
}

}  // namespace

std::optional<std::int64_t> parse_integer(std::string_view text) {
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::to_string(number) == text ? std::optional(number) : std::nullopt;
}

std::optional<std::string> add_decimals(std::string_view left, std::string_view right) {
  const auto first = parse_fixed(left);
  const auto second = parse_fixed(right);
  if (!first || !second) return std::nullopt;
  const Fixed sum = *first + *second;
  std::string text;
  for (Fixed rest = sum < 0 ? -sum : sum; rest > 0 || text.size() <= kPlaces; rest /= 10)
    text.insert(text.begin(), static_cast<char>('0' + rest % 10));
  if (text.size() > kDigitsMax) return std::nullopt;
  text.insert(text.size() - kPlaces, 1, '.');
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return sum < 0 ? '-' + text : text;
}

}  // namespace pawl::store
