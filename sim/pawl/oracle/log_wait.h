#pragma once
// How long a leader has had entries in flight without applying one, as when every disk is slow.

#include <cstdint>
#include <optional>

#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

/// Follows one group on one node.
class LogWait {
 public:
  /// Returns how long the wait had lasted when this step began; zero if there was none.
  Duration stepped(const NodeStep& step) {
    const raft::Status& raft = step.status.raft;
    const bool is_same_leader = raft.role == raft::Role::Leader && step.life == life_ && raft.term == term_;
    const Duration waited = since_ && is_same_leader ? step.now - *since_ : Duration{};
    if (raft.role != raft::Role::Leader || raft.last <= step.status.applied)
      since_.reset();
    else if (!since_ || !is_same_leader || step.status.applied != applied_)
      since_ = step.now;
    life_ = step.life;
    term_ = raft.term;
    applied_ = step.status.applied;
    return waited;
  }

 private:
  std::uint64_t life_ = 0;
  Term term_;
  LogIndex applied_;
  std::optional<Instant> since_;
};

}  // namespace pawl::sim
