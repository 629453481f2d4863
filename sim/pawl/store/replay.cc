#include "sim/pawl/store/replay.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/participant.h"
#include "core/machine/store/key_table.h"

namespace pawl::sim {

void GroupReplay::apply(const Command* command, const std::function<void(const Step&)>& observe) {
  context_.index = context_.index.next();
  if (command == nullptr) return;
  context_ = context_of(context_.index, *command);
  context_.wall = std::max(context_.wall, machine_.calendar());
  // An entry begins with expiry and ends with compaction. Two empty entries stand in for these.
  machine::ApplyContext without_compaction = context_;
  without_compaction.retention.history_time = Duration{INT64_MAX};
  without_compaction.retention.history_bytes = UINT64_MAX;
  std::vector<machine::Outcome> none;
  machine_.apply(without_compaction, {}, none);
  observe(collect(std::nullopt));
  for (const machine::Request& request : command->requests)
    observe(collect(Executed{request, commit::Participant(machine_, context_).apply(request)}));
  machine_.apply(context_, {}, none);
}

GroupReplay::Step GroupReplay::collect(std::optional<Executed> request) {
  Step step;
  if (const auto* queued =
          request && request->outcome ? commit::reply_as<commit::Queued>(*request->outcome) : nullptr)
    queued_.emplace(queued->ticket, std::move(request->request));
  else
    step.request = std::move(request);
  for (auto& [ticket, outcome] : machine_.take_completions())
    step.dequeued.push_back({queued_.at(ticket), std::move(outcome)});
  const auto add_version = [&](const machine::RowChange& change) {
    const auto* row = change.row ? std::get_if<machine::StoreRow>(&*change.row) : nullptr;
    if (row != nullptr && row->version) step.versions.push_back(*row);
  };
  // StateMachine::take_row_changes() works only between entries.
  machine::RowChanges changes;
  const_cast<store::KeyTable&>(machine_.keys()).take_changes(changes);
  changes.for_each(Overloaded{add_version, [](const auto&) {}});
  return step;
}

}  // namespace pawl::sim
