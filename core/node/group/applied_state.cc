#include "core/node/group/applied_state.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"

namespace pawl::node {

bool AppliedState::apply(const raft::Entry& entry, Now now, std::vector<machine::Outcome>& outcomes,
                         Effects& effects, const machine::StateMachine::Observer& observe,
                         machine::Allowance& allowance) {
  PAWL_CHECK(entry.index == index_.next());
  outcomes.clear();
  if (entry.command != nullptr) {
    PAWL_CHECK(entry.command->now >= time_);
    if (is_applying())
      outcomes = std::exchange(outcomes_, {});
    else
      digest_before_ = machine_.digest();
    outcomes.reserve(entry.command->requests.size());
    if (!machine_.apply(context_of(entry.index, *entry.command), entry.command->requests, outcomes, observe,
                        allowance)) {
      outcomes_ = std::exchange(outcomes, {});
      return false;
    }
    time_ = entry.command->now;
    stamp_ = {entry.term, entry.index};
    PAWL_CHECK(outcomes.size() == entry.command->requests.size());
    effects.events.push_back(Applied{entry.index, entry.command->requests.size()});
    report_holds(effects);
    for (const auto& [sequence, is_rewind] : machine_.deleted_sequences())
      effects.events.emplace_back(
          SequenceDeleted{sequence.name, sequence.current, is_rewind, microsecond_of(*entry.command)});
  }
  PAWL_SOMETIMES("node.applies-a-no-op", entry.command == nullptr);
  index_ = entry.index;
  term_ = entry.term;
  if (unwritten_bytes_ == 0) unwritten_since_ = now.monotonic;
  unwritten_bytes_ += std::max<std::uint64_t>(entry.bytes, kEntryBytesLeast);
  return true;
}

Duration AppliedState::oldest_hold() const {
  const auto& holds = machine_.ledger().holds();
  return holds.empty() ? Duration{} : time_ - ClusterTime{holds.begin()->second->now_ns};
}

void AppliedState::report_holds(Effects& effects) {
  using Kind = HoldNotice::Kind;
  for (auto& [number, was_applied, keys] : machine_.take_freed_holds())
    effects.events.emplace_back(
        HoldNotice{was_applied ? Kind::Completed : Kind::Dropped, number, std::move(keys)});
  if (oldest_hold() < kOldHold) return;
  const auto& [number, hold] = *machine_.ledger().holds().begin();
  if (std::exchange(reported_hold_, number) != number)
    effects.events.emplace_back(HoldNotice{Kind::Old, number, commit::describe_keys(*hold->prepare)});
}

void AppliedState::install(machine::StateMachine& snapshot, raft::LogPosition last, ClusterTime time) {
  std::swap(machine_, snapshot);
  index_ = last.index;
  time_ = time;
  stamp_ = last;
  term_ = last.term;
  // The snapshot's rows are written as they arrived.
  unwritten_bytes_ = 0;
}

void AppliedState::clear(LogIndex index, const Options& options, Effects& effects) {
  effects.discard.push_back(std::make_shared<const machine::StateMachine>(
      std::exchange(machine_, machine::StateMachine({}, options.locks_under_one_max))));
  index_ = index;
  unwritten_bytes_ = 0;
}

bool AppliedState::is_checkpoint_due(Instant now, const Options& options, bool is_quiescent) const {
  if (!is_dirty()) return false;
  if (unwritten_bytes_ >= options.rows_bytes || is_quiescent) return true;
  const bool are_old = now - unwritten_since_ >= options.rows_age;
  PAWL_SOMETIMES("node.rows-wait-for-more-changes", !are_old);
  PAWL_SOMETIMES("node.rows-leave-for-their-age", are_old);
  return are_old;
}

RowsWrite AppliedState::take_checkpoint() {
  return {machine_.take_row_changes(), index_, time_, std::exchange(unwritten_bytes_, 0)};
}

}  // namespace pawl::node
