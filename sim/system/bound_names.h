#pragma once
// Bounds of a search by their names, so that a command line can change them: `crashes=2`.

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

namespace pawl::sim::explore {

template <class Bounds>
struct BoundName {
  std::string_view name;
  std::uint8_t Bounds::* bound;
  unsigned most;
  unsigned least = 0;
};

/// Changes one of the bounds that have a name. An error says which there are.
template <class Bounds>
std::expected<void, std::string> change_by_name(Bounds& bounds, std::string_view assignment,
                                                std::span<const BoundName<Bounds>> names) {
  const std::size_t equals = std::min(assignment.find('='), assignment.size());
  std::string known;
  for (const BoundName<Bounds>& it : names) {
    known += it.least == 0 ? fmt::format(" {}(..{})", it.name, it.most)
                           : fmt::format(" {}({}..{})", it.name, it.least, it.most);
    if (it.name != assignment.substr(0, equals) || equals == assignment.size()) continue;
    unsigned value = 0;
    const char* const end = assignment.data() + assignment.size();
    const auto [rest, error] = std::from_chars(assignment.data() + equals + 1, end, value);
    if (error != std::errc() || rest != end || value < it.least || value > it.most) break;
    bounds.*it.bound = static_cast<std::uint8_t>(value);
    return {};
  }
  return std::unexpected(
      fmt::format("'{}' is not a valid bound; the bounds and their limits are:{}", assignment, known));
}

}  // namespace pawl::sim::explore
