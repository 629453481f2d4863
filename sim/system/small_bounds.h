#pragma once
// What a small world of a system is bounded by: how many hosts there are, and how often each thing may
// happen.

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

namespace pawl::sim::explore {

/// Hosts of one small world, at most.
inline constexpr unsigned kSmallHostsMax = 9;

struct SmallBounds {
  std::string_view name{};
  /// One sentence: what is looked for here.
  std::string_view about{};
  std::uint8_t hosts = 3;
  /// Requests of clients, each one of those that the system names, to any host.
  std::uint8_t requests = 1;
  /// A node is woken when it wanted to be.
  std::uint8_t timers = 3;
  /// A host stands still for an hour, so that all is over that its node waits for.
  std::uint8_t pauses = 0;
  std::uint8_t crashes = 0;
  /// A message arrives and stays under way.
  std::uint8_t duplicates = 0;
  /// Messages under way on one link and direction; of more, the one that was first met in the search is lost.
  std::uint8_t link = 1;
  /// Writes of one node that wait for its disk; of more, the oldest becomes durable at once.
  std::uint8_t writes = 1;
};

/// Those of a system that names none of its own.
std::span<const SmallBounds> usual_small_worlds();

/// Changes one bound, as in `crashes=2`. An error says which bounds there are.
std::expected<void, std::string> change(SmallBounds& bounds, std::string_view assignment);

}  // namespace pawl::sim::explore
