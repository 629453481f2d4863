#pragma once
// An idempotency record outlives its sequence, because a late retry still needs the numbers. The response to
// such a retry is marked (Reserved::incarnation_ended). The record is not, so the mark is no part of the
// state.

#include <algorithm>
#include <cstddef>
#include <variant>

#include "core/machine/operation.h"

namespace pawl::machine {

class SequenceTable;

/// Calls `visit` with the sequence's name and the Reserved of each allocation in `outcome`, which is an
/// expected Answer. An increment of a key, which has no incarnation, is not an allocation.
void for_each_allocation(const Operation& operation, auto& outcome, const auto& visit) {
  if (!outcome) return;
  const auto visit_step = [&](const auto& step, auto& answer) {
    const auto* reserve = std::get_if<SequenceReserve>(&step);
    auto* numbers = std::get_if<Reserved>(&answer);
    if (reserve != nullptr && numbers != nullptr && numbers->incarnation != 0) visit(reserve->name, *numbers);
  };
  const auto* transaction = std::get_if<Transaction>(&operation);
  auto* done = std::get_if<Transacted>(&*outcome);
  if (transaction == nullptr || done == nullptr) return visit_step(operation, *outcome);
  const auto steps = steps_of(*transaction, done->branch);
  for (std::size_t at = 0; at < std::min(steps.size(), done->answers.size()); ++at)
    visit_step(steps[at], done->answers[at]);
}

/// The response to a retry whose sequences are all in this group.
Outcome mark_ended_incarnations(const Operation& operation, Outcome stored, const SequenceTable& sequences);

}  // namespace pawl::machine
