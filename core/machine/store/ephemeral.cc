#include "core/machine/store/ephemeral.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/machine/roots.h"
#include "core/machine/store/operations.h"

namespace pawl::store {
namespace {

bool holds_ephemeral(const auto& any) {
  const auto flag = []<class T>(const T& it) {
    if constexpr (std::is_same_v<T, machine::StoreOperation>) return is_ephemeral(it);
    if constexpr (requires { it.in_memory; }) return it.in_memory;
    return false;
  };
  return std::visit(flag, any);
}

bool holds_ephemeral(const machine::Condition& condition) {
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  return on_keys != nullptr && on_keys->compare->ephemeral;
}

bool has_part(const machine::Transaction& transaction, bool ephemeral) {
  const auto matches = [&](const auto& part) { return holds_ephemeral(part) == ephemeral; };
  return std::ranges::any_of(transaction.conditions, matches) ||
         std::ranges::any_of(transaction.steps, matches) ||
         std::ranges::any_of(steps_of(transaction, machine::Branch::Else), matches);
}

machine::Valid validate_ephemeral_fields(const auto& request) {
  if constexpr (requires { request.as_of + request.revision; })
    if (request.as_of != 0 || request.revision != 0)
      return machine::invalid("ephemeral keys have no historical reads: omit revision and as_of");
  if constexpr (requires { request.session; })
    if (request.session)
      return machine::invalid("an ephemeral key cannot have a session: use a time to live");
  if constexpr (requires { request.sequential; })
    if (request.sequential) return machine::invalid("an ephemeral key cannot be sequential");
  if constexpr (requires { request.include_sequence; })
    if (request.include_sequence)
      return machine::invalid("sequences are never ephemeral: omit include_sequence");
  return {};
}

}  // namespace

bool is_ephemeral(const machine::StoreOperation& operation) {
  const auto flag = [](const auto& request) {
    if constexpr (requires { request.ephemeral; }) return request.ephemeral;
    return false;
  };
  return std::visit(flag, operation.step->value);
}

bool is_ephemeral(const machine::Step& step) { return holds_ephemeral(step); }
bool is_ephemeral(const machine::Query& query) { return holds_ephemeral(query); }

bool is_ephemeral(const machine::Request& request) {
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  return transaction != nullptr ? has_part(*transaction, true) : holds_ephemeral(request.operation);
}

machine::StoreOperation as_ephemeral(const machine::StoreOperation& operation) {
  const auto mark = [](auto request) {
    if constexpr (requires { request.ephemeral; }) request.ephemeral = true;
    if constexpr (requires { request.include_sequence; }) request.include_sequence = false;
    return store::operation({std::move(request)});
  };
  return std::visit(mark, operation.step->value);
}

machine::Transaction as_ephemeral(const machine::Transaction& transaction) {
  PAWL_CHECK(!transaction.else_steps);
  machine::Transaction result;
  for (const machine::Condition& any : transaction.conditions) {
    const auto* on_keys = std::get_if<machine::StoreCondition>(&any);
    if (on_keys == nullptr) continue;
    KeyCompare compare = *on_keys->compare;
    compare.ephemeral = true;
    result.conditions.emplace_back(condition(std::move(compare)));
  }
  for (const machine::Step& step : transaction.steps)
    result.steps.emplace_back(as_ephemeral(std::get<machine::StoreOperation>(step)));
  return result;
}

machine::Valid validate_durability(const machine::StoreOperation& operation) {
  if (!is_ephemeral(operation)) return {};
  return std::visit([](const auto& it) { return validate_ephemeral_fields(it); }, operation.step->value);
}

machine::Valid validate_durability(const machine::Transaction& transaction) {
  if (!has_part(transaction, true)) return {};
  if (has_part(transaction, false))
    return machine::invalid(
        "a transaction cannot mix ephemeral and persistent data: make every step and condition ephemeral, or "
        "none");
  for (const machine::Condition& condition : transaction.conditions)
    if (std::get<machine::StoreCondition>(condition).compare->target == Target::UnchangedSince)
      return machine::invalid("ephemeral keys have no history for UNCHANGED_SINCE: compare the revision");
  return {};
}

machine::Valid validate_ephemeral_scope(const machine::Request& request, std::uint64_t groups) {
  if (groups == 1 || !is_ephemeral(request) || machine::common_root(request)) return {};
  return machine::invalid(
      "an ephemeral write must stay within one partition key: give its keys, prefixes and guard the same "
      "{tag}, or use a named space");
}

}  // namespace pawl::store
