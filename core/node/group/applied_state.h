#pragma once
// The state machine, its position in the log, and the changes that await a checkpoint.

#include <cstdint>
#include <utility>
#include <vector>

#include "core/machine/state_machine.h"
#include "core/machine/stored_state.h"
#include "core/node/command.h"
#include "core/node/effects.h"
#include "core/node/group/options.h"

namespace pawl::node {

class AppliedState {
 public:
  AppliedState(machine::StoredState stored, LogIndex index, ClusterTime time, const Options& options)
      : machine_(std::move(stored), options.locks_under_one_max), index_(index), time_(time) {}

  const machine::StateMachine& machine() const { return machine_; }
  LogIndex index() const { return index_; }
  ClusterTime time() const { return time_; }
  /// The term of the last applied entry; zero if it was applied before this process started.
  Term term() const { return term_; }
  /// The last applied entry with a timestamp; zero as for term().
  raft::LogPosition stamp() const { return stamp_; }

  /// Applies the next entry and replaces `outcomes` with one outcome per request. False if the allowance
  /// ended first: then call it again with that entry.
  [[nodiscard]] bool apply(const raft::Entry& entry, Now now, std::vector<machine::Outcome>& outcomes,
                           Effects& effects, const machine::StateMachine::Observer& observe,
                           machine::Allowance& allowance);
  bool is_applying() const { return machine_.is_applying(); }
  /// Of the state at index().
  Digest digest() const { return is_applying() ? digest_before_ : machine_.digest(); }
  void expect_readers(ClusterTime now) { machine_.expect_readers(now); }
  void limit_recent_history(ClusterTime now, std::uint64_t bytes_max) {
    machine_.limit_recent_history(now, bytes_max);
  }
  Duration oldest_hold() const;
  auto take_completions() { return machine_.take_completions(); }
  auto take_lock_changes() { return machine_.take_lock_news(); }
  /// Swaps in a complete snapshot; `snapshot` receives the previous state.
  void install(machine::StateMachine& snapshot, raft::LogPosition last, ClusterTime time);
  /// Replaces the state with an empty one at `index`.
  void clear(LogIndex index, const Options& options, Effects& effects);

  /// Whether a checkpoint would have changes, and can be taken now.
  bool is_dirty() const { return unwritten_bytes_ > 0 && !is_applying(); }
  /// Checkpoints are delayed so that one write covers many changes to a row.
  bool is_checkpoint_due(Instant now, const Options& options, bool is_quiescent) const;
  RowsWrite take_checkpoint();

 private:
  void report_holds(Effects& effects);

  machine::StateMachine machine_;
  LogIndex index_;
  ClusterTime time_;
  Term term_;
  raft::LogPosition stamp_;
  /// While an entry is partly applied: the digest before it, and its outcomes so far.
  Digest digest_before_;
  std::vector<machine::Outcome> outcomes_;
  /// The size of the entries applied since the last checkpoint, at least kEntryBytesLeast each.
  std::uint64_t unwritten_bytes_ = 0;
  Instant unwritten_since_;
  /// The last hold that was reported as old.
  std::uint64_t reported_hold_ = 0;
};

}  // namespace pawl::node
