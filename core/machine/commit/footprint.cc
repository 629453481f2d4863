#include "core/machine/commit/footprint.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/roots.h"
#include "core/machine/slot.h"
#include "core/machine/store/catalog.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/values_query.h"

namespace pawl::commit {
namespace {

/// Sequences and locks share their partition key's counter, so they claim all of it.
Claim whole_root(std::string_view name, bool writes) {
  return {.root = std::string(machine::root_of(name)), .writes = writes};
}

bool needs_whole_root(const auto& request) {
  if constexpr (requires { request.session; })
    return request.session || request.append_number || request.sequential;
  if constexpr (requires { request.include_sequence; }) return request.include_sequence;
  return false;
}

Claim claim_of(const machine::StoreOperation& operation) {
  const store::Selection selection = store::selection_of(*operation.step);
  Claim claim = whole_root(operation.name, store::writes(operation));
  // Every write to a named space takes the next number of its counter.
  const bool is_wide = claim.writes && (!store::spans_groups(selection.space) ||
                                        std::visit([](const auto& it) { return needs_whole_root(it); },
                                                   operation.step->value));
  if (!is_wide) claim.key = selection.key;
  return claim;
}

void add_claims(const machine::Transaction& transaction, Claims& claims) {
  for (const machine::Condition& condition : transaction.conditions) {
    claims.push_back(std::visit([](const auto& it) { return whole_root(it.name, false); }, condition));
    if (const auto* on_keys = std::get_if<machine::StoreCondition>(&condition))
      claims.back().key = on_keys->compare->key;
  }
  const auto of_step = Overloaded{[](const machine::StoreOperation& it) { return claim_of(it); },
                                  [](const machine::SequenceGet& it) { return whole_root(it.name, false); },
                                  [](const auto& it) { return whole_root(it.name, true); }};
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(transaction, branch))
      claims.push_back(std::visit(of_step, step));
}

Claims claims_of_message(const CommitRequest& request) {
  return std::visit(Overloaded{[](const Prepare& it) { return it.replaces == 0 ? claims_of(it) : Claims{}; },
                               [](const Pin& it) { return it.claims; },
                               [](const LoggedRead& it) { return claims_of(*it.query); },
                               [](const auto&) { return Claims{}; }},
                    request.value);
}

GroupId group_of_root(std::string_view root, std::uint64_t groups) {
  return group_of_slot(machine::slot_of_root(root), groups);
}

}  // namespace

Claims claims_of(const machine::Request& request) {
  Claims claims;
  std::visit(Overloaded{[&](const machine::Transaction& it) { add_claims(it, claims); },
                        [&](const machine::StoreOperation& it) { claims.push_back(claim_of(it)); },
                        [&](const machine::CommitOperation& it) { claims = claims_of_message(*it.request); },
                        [&](const auto& it) { claims.push_back(whole_root(it.name, true)); }},
             request.operation);
  if (request.guard) claims.push_back(whole_root(request.guard->lock, false));
  return claims;
}

Claims claims_of(const machine::Query& query) {
  if (const auto* get = std::get_if<machine::SequenceGet>(&query))
    return {{.root = std::string(machine::root_of(get->name)), .key = get->name}};
  if (std::holds_alternative<machine::SequenceList>(query))
    return {{.root = std::string(machine::common_root(query).value_or(""))}};
  const auto* operation = std::get_if<machine::StoreOperation>(&query);
  if (operation == nullptr || store::request_as<store::ReadEventsRequest>(query) != nullptr) return {};
  if (store::as_catalog_scan(query) != nullptr) return {};
  // The home group's clock covers a committed transaction, and this request asks every group.
  if (operation->name.empty() && store::request_as<store::GetSpaceRequest>(query) != nullptr) return {};
  // Only a move changes the directory in a transaction. It holds the whole space, so any key meets it.
  if (const auto* list = store::request_as<store::ListRangesRequest>(query))
    return {{.root = list->space, .key = "#"}};
  const auto* values = store::request_as<store::ValuesQuery>(query);
  if (values == nullptr) return {claim_of(*operation)};
  Claims claims;
  store::for_each_key(*values, [&](std::string_view key) {
    claims.push_back({.root = std::string(machine::root_of(key)), .key = std::string(key)});
  });
  return claims;
}

Claims claims_of(const Prepare& prepare) {
  Claims claims = prepare.claims;
  if (prepare.part) add_claims(*prepare.part, claims);
  if (prepare.transfer) claims.push_back({.root = prepare.transfer->space, .writes = true});
  if (prepare.guard) claims.push_back(whole_root(prepare.guard->lock, false));
  return claims;
}

GroupId group_of_name(std::string_view name, std::uint64_t groups) {
  return group_of_root(machine::root_of(name), groups);
}

std::optional<GroupId> group_of(const machine::Request& request, std::uint64_t groups) {
  if (groups == 1) return kFirstGroup;
  if (const auto* internal = std::get_if<machine::CommitOperation>(&request.operation))
    return internal->group;
  if (!ranges::spaces_of(request).empty()) return std::nullopt;
  if (const auto root = machine::common_root(request)) return group_of_root(*root, groups);
  const GroupId first = group_of_name(machine::first_name(request), groups);
  const auto is_there = [&](const Claim& it) {
    return !it.root.empty() && group_of_root(it.root, groups) == first;
  };
  return std::ranges::all_of(claims_of(request), is_there) ? std::optional(first) : std::nullopt;
}

std::optional<GroupId> group_of(const machine::Query& query, std::uint64_t groups) {
  if (groups == 1) return kFirstGroup;
  const auto* operation = std::get_if<machine::StoreOperation>(&query);
  const auto root = machine::common_root(query);
  if (root && (operation == nullptr || !store::is_ranged(*operation))) return group_of_root(*root, groups);
  const auto named = operation == nullptr ? std::nullopt : ranges::named_group(*operation);
  return named && named->value < groups ? named : std::nullopt;
}

}  // namespace pawl::commit
