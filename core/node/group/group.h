#pragma once
// One Raft group on one node: like the node (core/node/node.h), a function from inputs to effects. The
// components own the state and make the decisions; Group routes inputs to them and orders the step.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/base/choices.h"
#include "core/node/effects.h"
#include "core/node/group/admission.h"
#include "core/node/group/applied_state.h"
#include "core/node/group/disk_health.h"
#include "core/node/group/divergence_detector.h"
#include "core/node/group/ephemeral_keys.h"
#include "core/node/group/forwarder.h"
#include "core/node/group/leader_tracker.h"
#include "core/node/group/leadership_transfer.h"
#include "core/node/group/leases.h"
#include "core/node/group/local_reads.h"
#include "core/node/group/options.h"
#include "core/node/group/pending_requests.h"
#include "core/node/group/query_responder.h"
#include "core/node/group/quiescence.h"
#include "core/node/group/read_indexes.h"
#include "core/node/group/recovery.h"
#include "core/node/group/snapshot_transfer.h"
#include "core/node/group/status.h"
#include "core/node/group/step_context.h"
#include "core/node/group/timekeeper.h"
#include "core/node/group/value_loader.h"
#include "core/node/group/write_builder.h"
#include "core/raft/raft.h"

namespace pawl::node {

/// What a group finds on its node's disk when that starts.
struct Boot {
  raft::Boot raft;
  machine::StoredState state;
  ClusterTime applied_time;
};

/// What the groups of a node have in common.
struct Shared {
  /// The number of this step's Persist, if there is one; never below the group's own next.
  PersistSeq seq{};
  /// Null: the group never rests.
  const Liveness* liveness = nullptr;
  /// The highest that any group has logged. Every member supports it.
  FeatureLevel level = kOldestLevel;
  /// The members' clocks as the node knows them. A quiescent group hears none. Null: the group's own count.
  const Calendar* clocks = nullptr;
  DiskAllowance disk_allowance{};
  /// For applying entries. Null: no limit.
  machine::Allowance* allowance = nullptr;
  /// Tells which members are busy. Null: none is.
  const Liveness* peers = nullptr;
  /// The node's latest.
  Stall stall{};
  GroupId group{};
  /// Null: reads use only Raft's messages and forwarding.
  ReadMail* read_mail = nullptr;
  /// Null: no write waits for the links.
  LinkWindows* windows = nullptr;
};

class Group {
 public:
  Group(const Options& options, Boot boot, Now now, Choices& choices);

  /// What must be done now that `inputs` happened, in their order. Never fails: bad input of clients is
  /// answered, what peers say that cannot be true becomes an event (raft::Disbelieved). `inputs` is left
  /// empty, with its memory.
  [[nodiscard]] Effects step(Now now, std::vector<Input>&& inputs, Choices& choices, Shared shared = {});

  Status status() const;
  const raft::Raft& raft() const { return raft_; }
  const machine::StateMachine& machine() const { return state_.machine(); }
  /// Below the commit index while an entry waits for cold values, or for another step.
  LogIndex applied() const { return state_.index(); }
  /// The next entry is partly applied. No client may see machine() until this is false.
  bool is_applying() const { return state_.is_applying(); }
  bool has_entries_to_apply() const { return loader_.has_ready_entries(); }
  /// Between steps. False if there was nothing to forget.
  bool forget_recent_history(Instant now);
  /// Needs no step. False if the request has to be given to the group as an input instead.
  bool answer_index_request(Instant now, NodeId from, const IndexRequest& request, ReadMail& mail);
  const DiskWatch& disk() const { return disk_.watch(); }
  const Calendar& clocks() const { return time_.calendar(); }
  const EphemeralKeys& ephemeral_keys() const { return ephemeral_; }
  bool is_retiring() const { return lifecycle_.is_retiring; }
  bool awaits_operator() const { return recovery_.awaits_operator(); }
  bool has_waiting_reads() const { return pending_.has_reads(); }
  bool awaits_confirmation() const { return pending_.has_reads() || read_indexes_.has_waiting(); }
  /// Status::waiting_requests.
  std::uint64_t count_waiting() const { return backlog().count(); }
  /// Of the requests that wait here, as Resources::waiting_bytes.
  std::uint64_t waiting_bytes() const {
    return std::max(backlog().kept_bytes(), backlog().forwarded_bytes());
  }
  bool rests() const { return quiescence_.is_quiescent(); }
  Resources usage() const;
  Resources limits() const { return limits_in(options_); }
  void set_limits(const Resources& limits);
  void keep_entries_after(LogIndex index) { raft_.keep_entries_after(index); }

 private:
  void dispatch(Input& input, const Liveness* liveness, Choices& choices, StepContext& ctx);
  void dispatch_peer(FromPeer& input, Choices& choices, StepContext& ctx);
  void dispatch_raft(const raft::Message& message, NodeId from, Choices& choices, StepContext& ctx);
  void dispatch_reads(const ReadRound& round, NodeId from, StepContext& ctx);
  /// What waits for the leader.
  Backlog backlog() const {
    return {pending_,    admission_, queries_, ephemeral_, queued_, loader_, forwarder_.outgoing(),
            local_reads_};
  }
  void advance(const Liveness* liveness, Choices& choices, StepContext& ctx);
  void excuse_slow_work(const Shared& shared, StepContext& ctx);
  void finish(machine::Allowance& allowance, StepContext& ctx);
  void send(raft::Output& output, StepContext& ctx) const;
  void apply(const std::vector<raft::Entry>& committed, machine::Allowance& allowance, StepContext& ctx);
  Instant wake_at(Instant raft_timer, const StepContext& ctx);
  Admission::Dependencies admission_dependencies();

  Options options_;
  raft::Raft raft_;
  AppliedState state_;
  Lifecycle lifecycle_;
  Timekeeper time_;
  LeaderTracker leader_;
  Admission admission_;
  PendingRequests pending_;
  QueryResponder queries_;
  QueuedWaiters queued_;
  ValueLoader loader_;
  Forwarder forwarder_;
  LocalReads local_reads_;
  ReadIndexes read_indexes_;
  Leases leases_;
  EphemeralKeys ephemeral_;
  LeadershipTransfer transfer_;
  SnapshotTransfer snapshots_;
  WriteBuilder writes_;
  DiskHealth disk_;
  DivergenceDetector divergence_;
  Recovery recovery_;
  Quiescence quiescence_;
  /// The end of the node's latest stall that this group has allowed for.
  Instant excused_until_;
  /// Since when the entry that is partly applied has been.
  Instant applying_since_;
};

}  // namespace pawl::node
