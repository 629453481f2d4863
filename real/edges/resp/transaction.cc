#include "real/edges/resp/transaction.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/key_answer.h"
#include "real/edges/resp/transaction_commands.h"
#include "real/redis/remedies.h"

namespace pawl::real::resp {
namespace {

/// Of a step with its strings and what it is answered.
constexpr std::size_t kStepBytes = 256;

constexpr std::size_t kSlowCommandsMax = 4;
constexpr const char* kOptionsDiffer =
    "ERR a MULTI takes one KEY and one GUARD: repeat the same value, or give it once";

std::size_t held_bytes_of(const machine::Step& step) {
  if (const auto* operation = std::get_if<machine::StoreOperation>(&step))
    return kStepBytes + operation->name.size() + encoded_size(*operation->step);
  return kStepBytes + std::visit([](const auto& it) { return it.name.size(); }, step);
}

const machine::Transacted& transacted(const machine::Outcome& outcome) {
  const auto* done = std::get_if<machine::Transacted>(&*outcome);
  PAWL_CHECK(done != nullptr);
  return *done;
}

/// Refusals of what the transaction asks for; others are about the way to it, and keep their codes.
bool is_of_steps(ErrorCode code) {
  return code == ErrorCode::NotFound || code == ErrorCode::AlreadyExists || code == ErrorCode::Exhausted ||
         code == ErrorCode::InvalidArgument || code == ErrorCode::WrongType;
}

/// False if both say something, and not the same.
template <typename Option>
bool agree(std::optional<Option>& whole, std::optional<Option> one) {
  if (whole && one && *whole != *one) return false;
  if (one) whole = std::move(one);
  return true;
}

}  // namespace

bool TransactionQueue::take_options(node::Ask& ask) {
  auto* request = std::get_if<machine::Request>(&ask);
  return request == nullptr || (agree(key_, std::exchange(request->key, std::nullopt)) &&
                                agree(guard_, std::exchange(request->guard, std::nullopt)));
}

std::expected<void, std::string> TransactionQueue::add(SequenceCommand command) {
  std::vector<node::Ask> asks;
  asks.push_back(std::move(command.content));
  for (node::Ask& more : command.more) asks.push_back(std::move(more));
  if (is_spoilt()) return {};
  for (node::Ask& ask : asks) {
    if (!take_options(ask)) return std::unexpected(kOptionsDiffer);
    auto step = step_of(std::move(ask));
    if (!step) return std::unexpected("ERR list and lock commands are not allowed in a MULTI");
    held_bytes_ += held_bytes_of(*step);
    transaction_.steps.push_back(*std::move(step));
  }
  plan_.push_back({.shape = command.shape, .join = command.join, .steps = asks.size(), .text = {}});
  return {};
}

std::expected<void, std::string> TransactionQueue::add(KeyCommand command) {
  if (is_spoilt()) return {};
  if (command.is_slow && ++slow_count_ > kSlowCommandsMax)
    return std::unexpected("ERR a MULTI takes at most 4 LCS commands");
  if (!agree(key_, std::move(command.idempotency_key)) || !agree(guard_, std::move(command.guard)))
    return std::unexpected(kOptionsDiffer);
  if (!command.precondition.conditions.empty()) {
    needs_script_runner_ = true;
    held_bytes_ +=
        machine::size_bytes(machine::Request{{}, machine::Transaction{command.precondition.conditions, {}}});
  }
  plan_.push_back({.steps = command.steps.size(),
                   .text = {},
                   .reply = std::move(command.reply),
                   .precondition = std::move(command.precondition)});
  for (machine::Step& step : command.steps) {
    held_bytes_ += held_bytes_of(step);
    transaction_.steps.push_back(std::move(step));
  }
  return {};
}

void TransactionQueue::add(scripts::Script script) {
  if (is_spoilt()) return;
  needs_script_runner_ = true;
  held_bytes_ += kStepBytes + script.size_bytes();
  plan_.push_back({.text = {}, .script = std::make_shared<const scripts::Script>(std::move(script))});
}

void TransactionQueue::add(std::string text) {
  if (is_spoilt()) return;
  held_bytes_ += kStepBytes + text.size();
  plan_.push_back({.shape = {}, .join = {}, .steps = 0, .text = std::move(text)});
}

void TransactionQueue::spoil(std::string_view why) {
  why_spoilt_ = why;
  transaction_ = {};
  plan_ = std::vector<PlannedAnswer>();
  held_bytes_ = 0;
}

void add_planned(std::string& out, const std::vector<PlannedAnswer>& plan, const machine::Transacted& done,
                 Protocol protocol) {
  std::size_t at = 0;
  for (const PlannedAnswer& one : plan) {
    const auto answers = std::span(done.answers).subspan(at, one.steps);
    at += one.steps;
    out += one.text;
    if (one.reply) {
      one.reply(out, results_of(answers, protocol));
    } else if (!answers.empty()) {
      add_step_answers(out, one.shape, one.join, answers, protocol);
    }
  }
  PAWL_CHECK(at == done.answers.size());
}

bool ExecAnswer::answer(const machine::Outcome& outcome, const Single& single, Asks& /*asks*/,
                        std::string& out) {
  const Protocol protocol = single.responder->protocol();
  if (outcome) {
    const bool has_steps = std::ranges::any_of(plan_, [](const PlannedAnswer& one) { return one.steps > 0; });
    const machine::Transacted nothing;
    add_array(out, plan_.size());
    add_planned(out, plan_, has_steps ? transacted(outcome) : nothing, protocol);
  } else if (outcome.error().code == ErrorCode::Conflict) {
    out += protocol == Protocol::Resp3 ? "_\r\n" : "*-1\r\n";
  } else if (is_of_steps(outcome.error().code)) {
    add_error(out, "EXECABORT Transaction discarded: " + std::string(name(outcome.error().code)) + ": " +
                       machine::with_remedy(outcome.error(), kRemedies));
  } else {
    add_error(out, outcome.error());
  }
  return true;
}

bool StepsAnswer::answer(const machine::Outcome& outcome, const Single& single, Asks& /*asks*/,
                         std::string& out) {
  if (outcome) {
    add_planned(out, plan_, transacted(outcome), single.responder->protocol());
  } else {
    add_error(out, outcome.error());
  }
  return true;
}

bool WatchAnswer::answer(const machine::Outcome& outcome, const Single& /*single*/, Asks& /*asks*/,
                         std::string& out) {
  if (!outcome) {
    add_error(out, outcome.error());
    return true;
  }
  for (std::size_t i = 0; i < names_.size(); ++i)
    owner_.watch({database_, names_[i]}, database_.is_default()
                                             ? transacted(outcome).answers[i]
                                             : machine::StepAnswer(std::get<machine::StoreResult>(*outcome)));
  add_simple(out, "OK");
  return true;
}

}  // namespace pawl::real::resp
