#include "checker/reply_match.h"

#include <fmt/format.h>

#include <string>

#include "checker/model/catalog.h"
#include "checker/search/judge.h"
#include "checker/transactions/log.h"
#include "checker/workloads/steps.h"

namespace pawl::checker {
namespace {

bool answers_step(const Value& reply, const Value& request) {
  if (reply == request) return true;
  const std::string_view name = word_of(request);
  const auto kind = step_kind(name);
  if (name.empty() || (kind ? step_kind(word_of(reply)) != kind : word_of(reply) != name)) return false;
  if (name == "poll") return true;
  const Value::List& asked = *request.list();
  const Value::List& answered = *reply.list();
  if (asked.size() != 3 || answered.size() != 3) return false;
  if (name != "send") return asked[1] == answered[1] && (kind == StepKind::Read || asked[2] == answered[2]);
  const Value& sent = answered[2].pair() ? answered[2].pair()->back() : answered[2];
  return plain_key(asked[1]) == plain_key(answered[1]) && sent == asked[2];
}

std::string step_difference(const Operation& op) {
  const Value::List* request = op.argument.list();
  const Value::List* reply = op.result.list();
  if (!request || !reply || (op.f != f::Txn && op.f != f::Send && op.f != f::Poll)) return {};
  if (request->size() != reply->size())
    return fmt::format("the number of steps is {} instead of {}", reply->size(), request->size());
  for (std::size_t i = 0; i < request->size(); ++i) {
    if (!answers_step((*reply)[i], (*request)[i])) return fmt::format("step {} differs", i + 1);
  }
  return {};
}

std::string token_difference(const Operation& op) {
  if (op.f != f::Renew && op.f != f::Release) return {};
  const bool differs = op.witness->token
                           ? op.witness->has_changed_token
                           : op.argument.integer() && op.result.integer() && op.argument != op.result;
  return differs ? "the token differs" : "";
}

}  // namespace

std::optional<Damage> find_mismatched_reply(const History& history, std::string_view model) {
  const bool has_tokens = model == "fencing-lock";
  if (!has_tokens && !is_of_transactions(model) && !find_workload(model)) return std::nullopt;
  for (const Operation& op : history.operations) {
    if (op.outcome != Outcome::Ok) continue;
    const std::string difference = has_tokens ? token_difference(op) : step_difference(op);
    if (difference.empty()) continue;
    return at_operation(
        op, fmt::format("the reply does not match the request: {} in {}", difference, describe(history, op)));
  }
  return std::nullopt;
}

}  // namespace pawl::checker
