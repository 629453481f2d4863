#include "real/scripts/attempt.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "core/machine/name_kinds.h"
#include "real/base/clock.h"
#include "real/redis/key_command.h"
#include "real/redis/sequence_command.h"

namespace pawl::real::scripts {
namespace {

constexpr auto kResp2 = resp::Protocol::Resp2;
constexpr const char* kNotAllowed = "ERR This Redis command is not allowed from script";

std::size_t value_bytes(const machine::StepAnswer& answer) {
  const auto* read = store::reply_as<store::GetKeyReply>(answer);
  return read != nullptr && read->entry ? read->entry->value.size() : 0;
}

/// For the comparisons of a precondition.
bool satisfies(const std::optional<store::KeyValue>& entry, const store::KeyCompare& compare) {
  const bool wants_equal = compare.relation == store::Relation::Equal;
  if (compare.target == store::Target::Version) return entry.has_value() != wants_equal;
  return entry && (entry->value == compare.value) == wants_equal;
}

void add_time(std::string& out) {
  const std::int64_t ns = read_wall().ns;
  resp::add_array(out, 2);
  resp::add_bulk(out, std::to_string(ns / seconds(1).ns));
  resp::add_bulk(out, std::to_string(ns % seconds(1).ns / microseconds(1).ns));
}

}  // namespace

Reply Attempt::run(const Script& script) {
  Reply reply = interpret(script, job_.protocol, budget_, [&](const resp::Command& command) {
    std::string out;
    if (budget_.charge_call()) {
      call(command, script.is_read_only, out);
    } else {
      resp::add_error(out, *budget_.stop_reason());
    }
    return out;
  });
  if (reply && partial_failure_)
    return script_failed("ERR a command on several names failed part-way: " + partial_failure_->detail);
  return reply;
}

std::expected<std::vector<machine::StepAnswer>, Error> Attempt::execute(
    std::span<const machine::Step> steps) {
  const std::size_t earlier_writes = transaction().steps.size();
  std::vector<machine::StepAnswer> answers;
  std::size_t bytes = 0;
  for (const machine::Step& step : steps) {
    auto answer = job_.scope.run(optimistic_, step, read_wall(), std::bind_front(&Attempt::read, this));
    if (!answer && answer.error().code == ErrorCode::Conflict) budget_.stop(answer.error());
    if (!budget_.charge_instructions(1)) return std::unexpected(*budget_.stop_reason());
    if (!answer) {
      if (transaction().steps.size() != earlier_writes) partial_failure_ = answer.error();
      return std::unexpected(answer.error());
    }
    bytes += value_bytes(*answer);
    if (bytes > kReplyBytesMax)
      return std::unexpected(Error{ErrorCode::Exhausted, "the command's reply is too large"});
    answers.push_back(*std::move(answer));
  }
  return answers;
}

std::expected<std::vector<machine::StepAnswer>, Error> Attempt::execute(
    const resp::Precondition& precondition, std::span<const machine::Step> steps) {
  bool all_hold = true;
  for (const machine::Condition& condition : precondition.conditions) {
    // The read of a key also finds a sequence of that name.
    const auto* on_key = std::get_if<machine::StoreCondition>(&condition);
    if (on_key == nullptr || !all_hold) continue;
    const store::KeyCompare& compare = *on_key->compare;
    const bool needs_value = compare.target == store::Target::Value;
    const machine::Step get = needs_value ? resp::value_read(compare.key) : resp::metadata_read(compare.key);
    const auto found = execute({&get, 1});
    if (!found) return found;
    const auto& entry = store::reply_as<store::GetKeyReply>(found->front())->entry;
    if (needs_value && entry && entry->is_sequence)
      return std::unexpected(Error{ErrorCode::WrongType, machine::kNameIsSequence});
    all_hold = satisfies(entry, compare);
  }
  return execute(all_hold != precondition.is_negated ? steps : steps.first(0));
}

machine::Outcome Attempt::read(machine::Query query) {
  ++read_count_;
  machine::Outcome outcome = backend_.submit(std::move(query));
  if (outcome) {
    // The transaction keeps what it has read.
    if (const auto* result = std::get_if<machine::StoreResult>(&*outcome))
      budget_.charge_memory(value_bytes(*result));
    return outcome;
  }
  const Error& error = outcome.error();
  // The transaction turns a sequence that has just been deleted into a conflict.
  if (error.code == ErrorCode::NotFound || error.code == ErrorCode::WrongType) return outcome;
  budget_.stop(certainty(error.code) == Certainty::DidNotHappen
                   ? error
                   : Error{ErrorCode::Overloaded,
                           "a read of the script got no response; nothing was changed, try again"});
  return outcome;
}

void Attempt::call(const resp::Command& command, bool is_read_only, std::string& out) {
  const resp::CommandFacts* facts = resp::find_command(command[0]);
  if (facts == nullptr) return resp::add_error(out, resp::unknown_command(command[0]));
  if (!facts->takes(command.size())) return resp::add_error(out, resp::wrong_arity(*facts));
  if (is_read_only && facts->has_flag("write"))
    return resp::add_error(out, "ERR Write commands are not allowed from read-only scripts.");
  if (resp::is_key_command(facts->name)) return call_on_keys(command, *facts, out);
  if (resp::is_sequence_command(facts->name)) return call_on_sequences(command, out);
  if (facts->name == "time") return add_time(out);
  if (facts->name != "ping" && facts->name != "echo") return resp::add_error(out, kNotAllowed);
  command.size() == 1 ? resp::add_simple(out, "PONG") : resp::add_bulk(out, command[1]);
}

void Attempt::call_on_keys(const resp::Command& command, const resp::CommandFacts& facts, std::string& out) {
  auto plan = resp::read_key_command(facts, command.arguments(), {job_.on_missing, job_.incr_creates_key});
  if (!plan) return resp::add_error(out, plan.error());
  if (!adopt_options(plan->idempotency_key.has_value(), plan->guard, out)) return;
  const auto answers = execute(plan->precondition, plan->steps);
  if (!answers) return resp::add_key_error(out, answers.error(), plan->error_for_sequence);
  plan->reply(out, {*answers, kResp2, read_wall().ns / milliseconds(1).ns});
}

void Attempt::call_on_sequences(const resp::Command& command, std::string& out) {
  if (!job_.scope.is_default())
    return resp::add_error(out, std::string("ERR ") + transactions::kScopeHasNoSequences);
  auto plan = resp::read_sequence_command(command);
  if (!plan) return resp::add_error(out, plan.error());
  plan->more.insert(plan->more.begin(), std::move(plan->content));
  std::vector<machine::Step> steps;
  for (node::Ask& ask : plan->more) {
    auto* request = std::get_if<machine::Request>(&ask);
    if (request != nullptr &&
        !adopt_options(request->key.has_value(), std::exchange(request->guard, {}), out))
      return;
    auto step = resp::step_of(std::move(ask));
    if (!step) return resp::add_error(out, kNotAllowed);
    steps.push_back(*std::move(step));
  }
  // A range is reported with its revision. Reading the sequence makes that independent of the script's batch.
  for (const machine::Step& step :
       plan->shape == resp::Shape::Range ? std::span(steps) : std::span<machine::Step>()) {
    const machine::Step get = machine::SequenceGet{transactions::name_of(step).key};
    std::ignore = execute({&get, 1});
  }
  const auto answers = execute(steps);
  if (!answers) return resp::add_error(out, answers.error());
  resp::add_step_answers(out, plan->shape, plan->join, *answers, kResp2);
}

bool Attempt::adopt_options(bool has_idempotency_key, const std::optional<machine::Guard>& guard,
                            std::string& out) {
  if (has_idempotency_key || (guard && guard_ && guard != guard_)) {
    resp::add_error(out, "ERR the commands of a script take no KEY, and must all name the same GUARD");
    return false;
  }
  if (guard) guard_ = guard;
  return true;
}

}  // namespace pawl::real::scripts
