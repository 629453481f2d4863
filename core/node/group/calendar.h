#pragma once
// What the cluster's calendar says: the median of its voters' clocks, so that one that is wrong does nothing.
// A leader writes it on its entries, and the state never lets it go back. The times inside idempotency keys
// are compared with it, and sequences that follow the clock hand it out; nothing else depends on it.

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

  /// What the calendar showed at the last entry that was applied; 0: there was none.
  struct Shown {
    WallTime wall;
    Duration ago;
  };
  struct Reading {
    WallTime wall;
    /// Nothing says whether the clock is right that shows it.
    bool is_one_clock = false;
  };
  /// Voters that were never heard do not count. Of two clocks in the middle that one is right which goes on
  /// from `last`; without one the later, for it refuses no client that is right.
  Reading read(Now now, std::span<const NodeId> voters, Shown last = {}) const;

 private:
  NodeId self_;
  /// How far each clock is ahead of this node's monotonic one. That holds for days.
  std::map<NodeId, Duration> ahead_;
};

}  // namespace pawl::node
