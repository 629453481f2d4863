#pragma once
// A group's side of atomic commit (docs/internals/commit.md). While one entry is applied, it stands in front
// of the state machine: it queues the requests that meet a hold, and executes the commit messages.

#include "core/machine/commit/ledger.h"
#include "core/machine/state_machine.h"

namespace pawl::commit {

/// One pass over the queue, in the order of the tickets.
struct QueuePass {
  std::uint64_t next_ticket = 0;
  /// How many more requests may run.
  std::uint64_t allowed = 0;
  bool has_backlog = false;
  /// Of the requests that stay.
  SpanSet blocked{};
  SpanSet blocked_reads{};
};

class Participant {
 public:
  /// What it remembers while one entry is applied.
  struct Progress {
    /// Since the last request, and since the queue was drained.
    bool has_released = false;
    bool must_drain = false;
    /// By the requests of this entry.
    std::uint64_t work_done = 0;
    std::uint64_t value_bytes = 0;
    std::optional<QueuePass> pass;
  };

  Participant(machine::StateMachine& machine, const machine::ApplyContext& context, Progress& progress)
      : machine_(machine), ledger_(*machine.ledger_), context_(context), progress_(progress) {}

  /// Ends the pins and queued requests whose time is over.
  void begin_entry();
  /// The request's outcome, or Queued.
  machine::Outcome admit(const machine::Request& request);
  /// Whether admit() would run the write without a look at anything else. Then run() may take it as it is.
  bool can_run_at_once(const machine::PlainSet& set) const;
  machine::Outcome run(const machine::PlainSet& set);
  /// After a request or begin_entry() has released something, and what was due has expired.
  void after_release();
  /// At the end of the entry: looks at one more queued request, and runs it if released holds no longer block
  /// it. False when there is none left.
  bool drain_next();

  /// Whether the request, or the one for drain_next(), may visit many more keys than it names.
  bool may_be_long(const machine::Request& request) const;
  bool may_drain_long() const;

 private:
  machine::Outcome run(const machine::Request& request);
  void finish_request(std::uint64_t work_before);
  machine::Outcome enqueue(const machine::Request& request);
  /// Whether a hold is in the way of the request, which has these spans.
  bool meets_a_hold(const machine::Request& request, const Spans& spans) const;
  bool has_work_to_spare() const;
  bool is_busy() const;
  /// Whether the request must wait for an entry that has work to spare.
  bool is_costly(const machine::Request& request) const;
  void refuse_queued(std::uint64_t ticket, machine::Outcome outcome);
  Claimant<Hold> release(std::uint64_t number);
  /// True if there was any.
  bool release_all_of(const Abandon& owner);

  machine::Outcome execute(const Prepare& prepare);
  machine::Outcome execute(const Decide& decide);
  machine::Outcome execute(const Finish& finish);
  machine::Outcome execute(const Resolve& resolve);
  machine::Outcome execute(const Forget& forget);
  machine::Outcome execute(const Abandon& abandon);
  machine::Outcome execute(const ReserveRevisions& reserve);
  machine::Outcome execute(const Pin& pin);
  machine::Outcome execute(const LoggedRead& read);
  static machine::Outcome execute(const Probe& probe);

  Hold new_hold(const Prepare& prepare);
  Vote vote_on(const Hold& hold);
  /// False if the part cannot be applied.
  bool apply_part(const Hold& hold, const Finish& finish);
  Trial run_part(const Hold& hold, machine::Branch branch, std::uint64_t timestamp);

  // legacy/claim_holds.cc
  /// True if there was any.
  bool release_own_pins(const machine::Request& request);
  void hold_pin(const Pin& pin);
  void report_if_stuck(const Hold& hold, bool is_applied);

  machine::StateMachine& machine_;
  Ledger& ledger_;
  const machine::ApplyContext& context_;
  Progress& progress_;
};

}  // namespace pawl::commit
