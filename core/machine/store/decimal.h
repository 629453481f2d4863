#pragma once
// Arithmetic on numbers that are stored as text. It is exact, because floating point may differ between
// replicas.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace pawl::store {

/// Accepts only the shortest form, as Redis does: no plus sign, spaces or leading zeros.
std::optional<std::int64_t> parse_integer(std::string_view text);
/// A cold value is too long to be an integer.
inline std::optional<std::int64_t> parse_integer(const Bytes& value) {
  return value.is_cold() ? std::nullopt : parse_integer(value.view());
}

/// Adds numbers such as -1.5 or 2e3, truncated to 17 decimal places. None if an operand is no number, or if
/// an operand or the sum reaches 1e20.
std::optional<std::string> add_decimals(std::string_view left, std::string_view right);

}  // namespace pawl::store
