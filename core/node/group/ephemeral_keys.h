#pragma once
// The ephemeral keys of a group: a second state machine that exists only on the leader, for one term.
// Requests run on it after a read barrier. Its revisions come from blocks that are reserved in the log.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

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

  /// Before Raft's output is taken: drops the keys of an ended term, and proposes a block if one is needed.
  void advance(EphemeralQueue& queue, const DiskWatch& disk, StepContext& ctx);
  /// After entries are applied: expires keys, and executes the confirmed calls while revisions last.
  void serve(EphemeralQueue& queue, StepContext& ctx);
  Instant wake_at(const EphemeralQueue& queue, const DiskWatch& disk, const StepContext& ctx) const;

  machine::StoreUsage usage() const { return table_ ? table_->machine.store_usage() : machine::StoreUsage{}; }
  /// As Resources::timed_keys.
  std::uint64_t timed_keys() const { return table_ ? table_->machine.answered().timed_places() : 0; }
  /// With Options::traces_ephemeral_keys: what the last step executed.
  std::span<const Executed> trace() const { return trace_; }

 private:
  struct Table {
    Term term;
    /// The machine's time counts from here.
    Instant began;
    /// The highest revision that this term may use.
    std::uint64_t last_revision = 0;
    /// The entry of the latest reservation.
    LogIndex reservation{};
    machine::StateMachine machine;
  };

  void begin_term(const StepContext& ctx);
  bool has_revisions() const;
  Instant next_expiry() const;
  machine::ApplyContext apply_context(const StepContext& ctx) const;
  machine::Outcome write(machine::Request request, const machine::ApplyContext& context, StepContext& ctx);

  std::optional<Table> table_;
  std::vector<Executed> trace_;
};

}  // namespace pawl::node
