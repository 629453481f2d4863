#pragma once
// The mark on replayed numbers whose sequence has since been deleted or altered. It shares no code with
// core/machine.

#include <cstddef>
#include <string>
#include <variant>

#include "core/machine/operation.h"
#include "sim/pawl/store/sequence_model.h"

namespace pawl::sim::model {

/// The response as its idempotency record has it.
inline machine::Outcome without_marks(machine::Outcome response) {
  if (!response) return response;
  const auto clear = [](auto& answer) {
    if (auto* numbers = std::get_if<machine::Reserved>(&answer)) numbers->incarnation_ended = false;
  };
  clear(*response);
  if (auto* done = std::get_if<machine::Transacted>(&*response))
    for (machine::StepAnswer& answer : done->answers) clear(answer);
  return response;
}

/// Gives each allocation the mark `decide(has_ended, is_marked)`.
machine::Outcome with_marks(const machine::Operation& operation, machine::Outcome response,
                            const Sequences& sequences, const auto& decide) {
  if (!response) return response;
  const auto mark = [&](const auto& step, auto& answer) {
    const auto* reserve = std::get_if<machine::SequenceReserve>(&step);
    auto* numbers = std::get_if<machine::Reserved>(&answer);
    if (reserve == nullptr || numbers == nullptr) return;
    // INCR on a key has no incarnation.
    const machine::Sequence* now = sequences.find(reserve->name);
    const bool has_ended =
        numbers->incarnation != 0 && (now == nullptr || now->incarnation != numbers->incarnation);
    numbers->incarnation_ended = decide(has_ended, numbers->incarnation_ended);
  };
  mark(operation, *response);
  const auto* transaction = std::get_if<machine::Transaction>(&operation);
  auto* done = std::get_if<machine::Transacted>(&*response);
  if (transaction == nullptr || done == nullptr) return response;
  const auto steps = machine::steps_of(*transaction, done->branch);
  for (std::size_t at = 0; at < steps.size() && at < done->answers.size(); ++at)
    mark(steps[at], done->answers[at]);
  return response;
}

/// What a replay of `stored` returns now.
inline machine::Outcome replayed(const machine::Operation& operation, const machine::Outcome& stored,
                                 const Sequences& sequences) {
  return with_marks(operation, stored, sequences,
                    [](bool has_ended, bool /*is_marked*/) { return has_ended; });
}

/// An incarnation never returns, so a mark that was right once stays right.
inline bool has_false_mark(const machine::Operation& operation, const machine::Outcome& response,
                           const Sequences& sequences) {
  bool is_false = false;
  (void)with_marks(operation, response, sequences, [&](bool has_ended, bool is_marked) {
    is_false = is_false || (is_marked && !has_ended);
    return is_marked;
  });
  return is_false;
}

}  // namespace pawl::sim::model
