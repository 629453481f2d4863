#pragma once
// What a program may tell the simulator in its log.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace pawl::sim::external {

/// A line `pawl: {...}`.
struct Hint {
  std::optional<bool> is_leader;
  std::optional<std::uint64_t> term;
  std::optional<std::string> state;
  std::optional<std::string> violation;
  /// The property that the violation breaks, or that holds if there is none.
  std::optional<std::string> property;
};
/// A line that does not start with `pawl: {` gives an empty hint.
std::expected<Hint, std::string> parse_hint(std::string_view line);

}  // namespace pawl::sim::external
