#pragma once
// What a log entry says about the moment of its application; the same on every replica.

#include <cstdint>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace pawl::machine {

struct ApplyContext {
  LogIndex index;
  /// Decides how long requests are remembered.
  ClusterTime now;
  /// The cluster's calendar when the entry was made (core/node/group/calendar.h).
  WallTime wall;
  /// So many places there are from this entry on for requests under keys that carry their time
  /// (requests/request_table.h); 0: Retention::count, and each takes one.
  std::uint64_t timed_keys_max = 0;
};

}  // namespace pawl::machine
