#pragma once
// A group's side of atomic commit (docs/internals/commit.md). While one entry is applied, it stands in front
// of the state machine: it queues the requests that meet a hold, and executes the commit messages.

#include "core/machine/commit/ledger.h"
#include "core/machine/state_machine.h"

namespace pawl::commit {

class Participant {
 public:
  Participant(machine::StateMachine& machine, const machine::ApplyContext& context)
      : machine_(machine), ledger_(*machine.ledger_), context_(context) {}

  void expire_pins();
  /// The request's outcome, or Queued.
  machine::Outcome apply(const machine::Request& request);

 private:
  machine::Outcome admit(const machine::Request& request);
  machine::Outcome run(const machine::Request& request);
  /// Runs the queued requests that released holds no longer block.
  void drain();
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

  Hold new_hold(const Prepare& prepare);
  Vote vote_on(const Hold& hold);
  Trial run_part(const Hold& hold, machine::Branch branch, std::uint64_t timestamp);

  machine::StateMachine& machine_;
  Ledger& ledger_;
  const machine::ApplyContext& context_;
  bool has_released_ = false;
};

}  // namespace pawl::commit
