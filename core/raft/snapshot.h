#pragma once
// A state on its way from a leader to a follower that is behind the log (Raft thesis 5.1), part by part. Raft
// numbers the parts and knows where the state stands; what they hold is somebody else's.
//
//   leader    reads a part (StateWanted -> StateRead) -> sends it -> waits for the answer -> the next one
//   follower  takes each part once, in order -> has the last one -> its log begins anew behind the state

#include <cstdint>
#include <memory>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/raft/entry.h"

namespace pawl::raft {

/// What a leader wants its host to read for a follower. Part 0 is the first one of the state as it is durable
/// now; those after it are of the same state, whatever was written since.
struct StateWanted {
  NodeId reader;
  std::uint64_t part = 0;
};

/// What was read: a part of the state after entry `last`.
struct StateRead {
  NodeId reader;
  std::uint64_t part = 0;
  LogIndex last;
  bool is_final = false;
  std::shared_ptr<const StatePart> content;
};

/// The leader's side.
struct OutgoingSnapshot {
  /// The state is the one after this entry, and those belonged to the group there; known with its first part.
  LogPosition last;
  Configuration members{};
  /// The part that the follower lacks.
  std::uint64_t part = 0;
  bool is_final = false;
  /// Null while it is being read.
  std::shared_ptr<const StatePart> content;
  /// When it leaves: at once, and again if no answer came.
  Instant due_at{};
  /// When it left last; kNever if it has not.
  Instant sent_at = kNever;
  /// The base of the follower's hollow log: only a state from behind it will do. 0: any.
  LogIndex after{};
};

/// The follower's side. A follower of another leader begins anew: its parts are cut elsewhere.
struct IncomingSnapshot {
  LogPosition last;
  /// The part that is to come; all before it are here.
  std::uint64_t next = 0;
};

}  // namespace pawl::raft
