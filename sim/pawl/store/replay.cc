#include "sim/pawl/store/replay.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/key_table.h"

namespace pawl::sim {
namespace {

bool holds_whole_group(const commit::Ledger& ledger) {
  const auto is_group = [](const auto& it) {
    return std::ranges::count(it.second.spans, commit::Span::Kind::Group, &commit::Span::kind) > 0;
  };
  return std::ranges::any_of(ledger.holds(), is_group) || std::ranges::any_of(ledger.queue(), is_group);
}

machine::StoredState state_at(const Beginning& beginning) {
  machine::StoredState state{.head = beginning.head()};
  for (const machine::Sequence& it : beginning.sequences) state.add(it);
  return state;
}

}  // namespace

GroupReplay::GroupReplay(const Beginning& beginning, std::uint64_t locks_under_one_max)
    : machine_(state_at(beginning), locks_under_one_max) {
  context_.index = beginning.index;
}

void GroupReplay::apply(const Command* command, const std::function<void(const Step&)>& observe) {
  context_.index = context_.index.next();
  if (command == nullptr) return;
  const machine::ApplyContext logged = context_of(context_.index, *command);
  context_ = logged;
  clock_ = command->wall;
  context_.wall = std::max(context_.wall, calendar_);
  if (!command->is_one_clock) calendar_ = context_.wall;
  std::vector<machine::Outcome> outcomes;
  const std::vector<machine::Request> requests = command->requests.unpack();
  // The state machine relies on this for plain writes, and does not check them again.
  for (const machine::Request& request : requests) PAWL_CHECK(machine::validate(request).has_value());
  std::size_t reported = 0;
  bool has_begun = false;
  paused_at_ = visits_ = machine_.keys().work().done();
  const machine::StateMachine::Observer report = [&] {
    note_pause();
    std::optional<Executed> request;
    if (reported < outcomes.size()) request = Executed{requests[reported++], outcomes.back()};
    Step step = collect(std::move(request));
    step.begins_entry = !std::exchange(has_begun, true);
    step.entry_requests = requests.size();
    observe(step);
    paused_at_ = visits_ = machine_.keys().work().done();
  };
  // The nodes rarely pause and this replica always does, so their digests show that it makes no difference.
  for (machine::Allowance least{1}; !machine_.apply(logged, command->requests, outcomes, report, least);
       least = {1})
    note_pause();
}

void GroupReplay::note_pause() {
  const std::uint64_t visits = machine_.keys().work().done();
  unpaused_visits_ = std::max(unpaused_visits_, visits - std::exchange(paused_at_, visits));
}

GroupReplay::Step GroupReplay::collect(std::optional<Executed> request) {
  Step step{.visits = machine_.keys().work().done() - visits_,
            .unpaused_visits = std::exchange(unpaused_visits_, 0)};
  if (const auto* queued =
          request && request->outcome ? commit::reply_as<commit::Queued>(*request->outcome) : nullptr) {
    request->ticket = queued->ticket;
    queued_.emplace(queued->ticket, request->request);
    step.queued = std::move(request);
    step.holds_whole_group = holds_whole_group(machine_.ledger());
  } else {
    step.request = std::move(request);
  }
  for (auto& [ticket, outcome] : machine_.take_completions())
    step.dequeued.push_back({queued_.at(ticket), std::move(outcome), ticket});
  // StateMachine::take_row_changes() works only between entries.
  machine::RowChanges changes;
  const_cast<store::KeyTable&>(machine_.keys()).take_changes(changes);
  for (const store::VersionChanges& it : changes.versions())
    for (const auto& added : it.added)
      // A version that is stored again, to borrow its value, was reported when it was written.
      if (!std::ranges::binary_search(it.removed, added.position))
        step.versions.push_back({it.space, added.version});
  return step;
}

}  // namespace pawl::sim
