#include "real/scripts/number_text.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>

namespace pawl::real::scripts {
namespace {

/// Of a finite number above 0.
std::string magnitude_text(double number) {
  std::array<char, 32> buffer{};
  const std::string scientific(
      buffer.begin(), std::to_chars(buffer.begin(), buffer.end(), number, std::chars_format::scientific).ptr);
  const std::string mantissa = scientific.substr(0, scientific.find('e'));
  const int exponent = std::stoi(scientific.substr(mantissa.size() + 1));
  std::string digits = mantissa;
  std::erase(digits, '.');
  const int decimals = static_cast<int>(digits.size()) - 1 - exponent;
  if (decimals <= 0 && decimals >= -7) return digits.append(static_cast<std::size_t>(-decimals), '0');
  if (decimals <= 0 || (decimals >= 7 && std::abs(exponent) >= 4))
    return fmt::format("{}e{:+}", mantissa, exponent);
  if (exponent < 0) return "0." + std::string(static_cast<std::size_t>(-exponent - 1), '0') + digits;
  return digits.insert(static_cast<std::size_t>(exponent) + 1, ".");
}

}  // namespace

std::string number_text(double number) {
  if (!std::isfinite(number)) return fmt::format("{}", number);
  if (std::fabs(number) <= 0x1p62 && std::trunc(number) == number)
    return std::to_string(static_cast<std::int64_t>(number));
  return (number < 0 ? "-" : "") + magnitude_text(std::fabs(number));
}

}  // namespace pawl::real::scripts
