#pragma once
// Cluster time as a node knows it: what the newest stamp in its log says, and the time that has passed here
// since that entry came. Every node counts, so time goes on whoever leads, and never faster than clocks do:
// who makes the next entry has counted since the one before came to it, and not for longer.
//
// Nobody goes on from an idea of its own, however little ahead of the log: a lease that was granted by a
// leader who is behind would end early under one who is not.
//
// A wall clock that jumps moves nothing. Time in which no node ran does not count.

#include "core/base/time.h"
#include "core/raft/entry.h"

namespace pawl::node {

/// The time that a leader put on an entry, and which entry that is.
struct Stamp {
  raft::LogPosition entry;
  ClusterTime time;
};

/// Nobody comes there; whoever says so errs, and a clock that went on from there would overflow.
inline constexpr ClusterTime kLastClusterTime{INT64_MAX / 2};

class ClusterClock {
 public:
  ClusterClock(Instant now, Stamp newest) : newest_(newest), heard_at_(now) {}

  /// The newest stamp in the log as it stands; told at the begin and the end of every step.
  void heard(Instant now, const Stamp& newest) {
    if (newest.entry == newest_.entry) return;
    newest_ = newest;
    heard_at_ = now;
  }

  /// For an entry that is made now; never below the newest stamp.
  ClusterTime read(Instant now) const { return newest_.time + (now - heard_at_); }

 private:
  Stamp newest_;
  Instant heard_at_;
};

}  // namespace pawl::node
