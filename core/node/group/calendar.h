#pragma once
// What the cluster's calendar says: the median of its voters' clocks, so that one that is wrong does nothing.
// A leader writes it on its entries. The times inside idempotency keys are compared with it, and sequences
// that follow the clock hand it out; nothing else depends on it.

#include <map>
#include <span>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace pawl::node {

/// A member tells its leader what its own clock says.
struct ClockReading {
  WallTime wall;
};

class Calendar {
 public:
  explicit Calendar(NodeId self) : self_(self) {}

  /// What cannot be is passed over.
  void heard(NodeId member, Instant now, ClockReading reading);

  /// Voters that were never heard do not count. Of two clocks the later one: it refuses no client that is
  /// right.
  WallTime read(Now now, std::span<const NodeId> voters) const;

 private:
  NodeId self_;
  /// How far each clock is ahead of this node's monotonic one. That holds for days.
  std::map<NodeId, Duration> ahead_;
};

}  // namespace pawl::node
