#include "core/node/group/calendar.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace pawl::node {
namespace {

/// In the year 2116. Nothing that is reckoned with it wraps.
constexpr WallTime kLatest{INT64_MAX / 2};

}  // namespace

void Calendar::heard(NodeId member, Instant now, ClockReading reading) {
  if (reading.wall < WallTime{} || reading.wall > kLatest) return;
  ahead_[member] = Duration{reading.wall.ns - now.ns};
}

WallTime Calendar::read(Now now, std::span<const NodeId> voters) const {
  std::vector<WallTime> clocks;
  clocks.reserve(voters.size() + 1);
  clocks.push_back(now.wall);
  for (const NodeId voter : voters) {
    const auto found = ahead_.find(voter);
    if (voter != self_ && found != ahead_.end()) clocks.push_back(WallTime{now.monotonic.ns} + found->second);
  }
  const auto median = clocks.begin() + static_cast<std::ptrdiff_t>(clocks.size() / 2);
  std::ranges::nth_element(clocks, median);
  return *median;
}

}  // namespace pawl::node
