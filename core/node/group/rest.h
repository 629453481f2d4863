#pragma once
// A group without work costs nothing: no heartbeats and no timers. Its leader says so with its last
// heartbeats, until all followers that are there have answered one. From then on the nodes' pulses
// (core/node/liveness.h) count in their place. Whatever else happens in the group wakes it.
//
//   awake --(nothing to do)--> calls the roll --(all have answered)--> rests
//     ^______________________________|____________________________________|
//            a request, a vote that is asked for, a member that comes back or is missed

#include <cstdint>

#include "core/base/ids.h"

namespace pawl::node {

/// Behind a leader's heartbeat: for as long as its process is there, it leads, and its log ends at `last`.
/// A follower that somebody else has woken gives the word back, and its leader calls the roll again.
struct Rest {
  Term term;
  LogIndex last;
  /// Of that process.
  std::uint64_t life = 0;
};

}  // namespace pawl::node
