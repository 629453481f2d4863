#include "real/edges/resp/key_answer.h"

#include "real/edges/resp/asks.h"
#include "real/edges/resp/responder.h"
#include "real/redis/key_replies.h"

namespace pawl::real::resp {
namespace {

/// Calls `use` with the step answers of a transaction, or of an operation that ran alone.
template <class Use>
void with_step_answers(const machine::Answer& answer, const Use& use) {
  std::visit(
      [&]<class Kind>(const Kind& it) {
        if constexpr (std::is_same_v<Kind, machine::Transacted>) {
          use(it.answers);
        } else if constexpr (std::is_constructible_v<machine::StepAnswer, Kind>) {
          const machine::StepAnswer only = it;
          use({&only, 1});
        }
      },
      answer);
}

}  // namespace

StepResults results_of(std::span<const machine::StepAnswer> answers, Protocol protocol) {
  return {answers, protocol, read_wall().ns / milliseconds(1).ns};
}

bool KeyAnswer::answer(const machine::Outcome& outcome, const Single& single, Asks& /*asks*/,
                       std::string& out) {
  if (!outcome) {
    add_key_error(out, outcome.error(), error_for_sequence_);
    return true;
  }
  with_step_answers(*outcome, [&](std::span<const machine::StepAnswer> answers) {
    reply_(out, results_of(answers, single.responder->protocol()));
  });
  return true;
}

bool SetAnswer::answer(const machine::Outcome& outcome, const Single& /*single*/, Asks& /*asks*/,
                       std::string& out) {
  outcome ? add_simple(out, "OK") : add_key_error(out, outcome.error());
  return true;
}

void add_get_outcome(std::string& out, const machine::Outcome& outcome, Protocol protocol) {
  if (!outcome) return add_error(out, outcome.error());
  with_step_answers(*outcome, [&](std::span<const machine::StepAnswer> answers) {
    replies::value(out, {answers, protocol});
  });
}

bool GetAnswer::answer(const machine::Outcome& outcome, const Single& single, Asks& /*asks*/,
                       std::string& out) {
  add_get_outcome(out, outcome, single.responder->protocol());
  return true;
}

}  // namespace pawl::real::resp
