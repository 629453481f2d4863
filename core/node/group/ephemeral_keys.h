#pragma once
// The ephemeral keys and locks of a group: a second state machine that exists only on the leader, for one
// term. Requests run on it after a read barrier. Its revisions and tokens come from blocks that are reserved
// in the log.
//
// A client counts a lease from before its request's barrier, and so from before the next leader's election.
// That leader therefore knows that every earlier lease has ended once the longest possible one has passed.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/node/group/awaiting.h"
#include "core/node/group/disk_watch.h"
#include "core/node/group/ephemeral_queue.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class EphemeralKeys {
 public:
  struct Executed {
    Ask content;
    machine::Outcome outcome;
  };

  /// Before Raft's output is taken: drops the data of an ended term, and proposes a block if one is needed.
  void advance(EphemeralQueue& queue, const DiskWatch& disk, StepContext& ctx);
  /// After entries are applied: expires keys and leases, and executes the confirmed calls while revisions
  /// last.
  void serve(EphemeralQueue& queue, StepContext& ctx);
  Instant wake_at(const EphemeralQueue& queue, const DiskWatch& disk, const StepContext& ctx) const;

  machine::StoreUsage usage() const { return table_ ? table_->machine.store_usage() : machine::StoreUsage{}; }
  /// As Resources::ephemeral_bytes.
  std::uint64_t bytes() const { return table_ ? usage().bytes + table_->machine.locks().bytes() : 0; }
  /// As Resources::timed_keys.
  std::uint64_t timed_keys() const { return table_ ? table_->machine.answered().timed_places() : 0; }
  /// Whether a leader change would lose keys, or interrupt the users of locks.
  bool is_in_use(Instant now) const { return table_ && (usage().keys > 0 || now < table_->locks_used_until); }
  /// Long polls.
  std::uint64_t parked_count() const { return parked_.count(); }
  /// With Options::traces_ephemeral_keys: what the last step executed.
  std::span<const Executed> trace() const { return trace_; }

 private:
  struct Table {
    Term term;
    /// The machine's time counts from here.
    Instant began;
    /// Until then a lock that an earlier leader granted may be held.
    Instant grants_from;
    /// No earlier term used a higher revision, and this term uses only higher ones.
    std::uint64_t base_revision = 0;
    /// The end of this term's latest block.
    std::uint64_t last_revision = 0;
    /// The entry of the latest reservation.
    LogIndex reservation{};
    Instant locks_used_until{};
    machine::StateMachine machine;
  };

  void begin_term(const StepContext& ctx);
  void end_term(StepContext& ctx);
  void execute_confirmed(EphemeralQueue& queue, StepContext& ctx);
  bool has_revisions() const;
  bool is_overdue(Instant now) const { return next_expiry() <= now; }
  Instant next_expiry() const;
  ClusterTime time_at(Instant now) const { return ClusterTime{} + (now - table_->began); }
  machine::ApplyContext apply_context(const StepContext& ctx) const;
  std::optional<machine::Outcome> refusal_of(const machine::Request& request, StepContext& ctx) const;
  machine::Outcome write(machine::Request request, const machine::ApplyContext& context, StepContext& ctx);
  machine::Outcome read(const machine::Query& query, const StepContext& ctx) const;
  void read_or_park(const Waiter& waiter, machine::Query query, StepContext& ctx);
  void answer_parked(StepContext& ctx);

  /// The latest term that this node has led, and when it first saw that.
  Term led_term_;
  Instant led_since_;
  std::optional<Table> table_;
  Awaiting parked_;
  std::vector<Executed> trace_;
};

}  // namespace pawl::node
