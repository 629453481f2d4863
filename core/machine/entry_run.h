#pragma once
// The application of one log entry, in portions. It pauses between requests, within the deletion of a
// session's keys and within the trimming of the history. Where it pauses changes nothing in the result, so
// each replica decides that for itself.

#include <cstdint>
#include <vector>

#include "core/machine/commit/participant.h"
#include "core/machine/state_machine.h"

namespace pawl::machine {

/// A value: it keeps no reference to the machine or to the entry.
class EntryRun {
 public:
  /// Begins the entry.
  EntryRun(StateMachine& machine, const ApplyContext& context, std::size_t request_count);

  /// As StateMachine::apply.
  bool advance(StateMachine& machine, const RequestBatch& requests, std::vector<Outcome>& outcomes,
               const StateMachine::Observer& observe, Allowance& allowance);

 private:
  enum class Stage : std::uint8_t {
    EndLeases,
    ExpireKeys,
    AfterRequest,
    Observe,
    Trim,
    Request,
    Drain,
    FinalTrim,
    Done,
  };

  /// Runs a stage that is not about a request, or a portion of it. Returns the changes that it dropped.
  std::uint64_t run_stage(StateMachine& machine, commit::Participant& participant,
                          const StateMachine::Observer& observe, std::uint64_t portion);
  Stage stage_before_next_request() const;

  ApplyContext context_;
  std::size_t request_count_;
  std::size_t next_request_ = 0;
  Stage stage_ = Stage::EndLeases;
  /// The expiry at the start of the entry is over. Later ones follow the release of a hold.
  bool has_begun_ = false;
  commit::Participant::Progress progress_;
};

}  // namespace pawl::machine
