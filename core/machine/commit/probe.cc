#include "core/machine/commit/probe.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/name_kinds.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/ranges/transfer.h"
#include "core/machine/responses.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/importing.h"
#include "core/machine/store/needed_values.h"
#include "core/machine/store/writer.h"

namespace pawl::commit {
namespace {

using machine::Outcome;
using machine::StateMachine;

/// For all conditions of a transaction together, and at most a share of the request's own budget.
constexpr std::uint64_t kDoomVisitsMax = 4096;

bool is_doomed_compare(const store::KeyTable& keys, const store::KeyCompare& compare) {
  if (compare.number <= 0 || compare.ephemeral) return false;
  const auto number = static_cast<std::uint64_t>(compare.number);
  const store::Space& space = keys.space(compare.space);
  if (space.is_importing()) return false;
  if (compare.key.empty())
    return compare.target == store::Target::UnchangedSince && !keys.work().is_exhausted() &&
           space.has_change_after(store::range_of(compare), number, keys.work());
  const store::Version* newest = space.newest(compare.key);
  // A key that has moved away keeps its revision in another group.
  if (newest == nullptr || newest->moved_revision() != 0) return false;
  if (compare.target == store::Target::UnchangedSince) return newest->timestamp > number;
  const bool is_equality =
      compare.relation == store::Relation::Equal || compare.relation == store::Relation{};
  return compare.target == store::Target::Revision && is_equality && newest->position.revision > number;
}

bool is_doomed_within_budget(const StateMachine& machine, const machine::Condition& condition) {
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  return on_keys != nullptr && is_doomed_compare(machine.keys(), *on_keys->compare) &&
         !machine::is_on_other_kind(machine, condition);
}

std::uint64_t doom_budget(const StateMachine& machine) {
  return std::min(kDoomVisitsMax, machine.rules().visits_max / 8);
}

/// Calls `visit` with the keys that each condition and step reads, and whether that can involve a sequence.
void for_each_read(const machine::Transaction& part, const auto& visit) {
  const auto visit_item =
      Overloaded{[&](const machine::StoreCondition& it) { visit(store::selection_of(*it.compare), false); },
                 [&](const machine::StoreOperation& it) {
                   const auto* get = store::request_as<store::GetKeyRequest>(it);
                   if (store::request_as<store::Receipt>(it) == nullptr)
                     visit(store::selection_of(*it.step), get != nullptr && get->include_sequence);
                 },
                 [&](const auto& it) { visit(store::Selection{"", it.name}, true); }};
  for (const machine::Condition& condition : part.conditions) std::visit(visit_item, condition);
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(part, branch)) std::visit(visit_item, step);
}

/// A read of a missing key fails if the name becomes a sequence.
bool may_become_sequence(const StateMachine& machine, const store::Selection& keys) {
  return keys.space.empty() && !keys.key.empty() && machine.keys().find("", keys.key) == nullptr;
}

/// Counters only rise, so an equal sum means that no sequence or revision has changed, not even back.
std::uint64_t sum_of_counters(const StateMachine& machine, const machine::Transaction& part) {
  std::uint64_t sum = 0;
  for_each_read(part, [&](const store::Selection& keys, bool has_sequence) {
    if ((has_sequence && keys.space.empty()) || may_become_sequence(machine, keys))
      sum += machine.counter_of(machine::root_of(keys.key));
    // A compaction can raise a named space's revision without a write.
    if (!store::spans_groups(keys.space)) sum += machine.keys().revision(keys.space);
  });
  return sum;
}

bool is_unchanged_since(const StateMachine& machine, const Probe& probe) {
  bool unchanged = sum_of_counters(machine, *probe.part) == probe.counters;
  for_each_read(*probe.part, [&](const store::Selection& keys, bool has_sequence) {
    store::KeyCompare compare{.space = std::string(keys.space),
                              .target = store::Target::UnchangedSince,
                              .number = static_cast<std::int64_t>(probe.since)};
    // A read of a named space also reports the space's revision.
    if (store::spans_groups(keys.space)) {
      compare.key = keys.key;
      compare.prefix = keys.prefix;
      compare.start = keys.start;
      compare.end = keys.end;
    }
    unchanged = unchanged && machine.holds(machine::Condition(store::condition(std::move(compare))));
    const store::Version* expiry =
        has_sequence ? machine.keys().space(store::kSequenceExpiries).newest(keys.key) : nullptr;
    unchanged = unchanged && (expiry == nullptr || expiry->timestamp <= probe.since);
  });
  return unchanged;
}

Outcome read_step(const StateMachine& machine, const machine::Step& step, ClusterTime now) {
  if (const auto* receipt = store::request_as<store::Receipt>(step))
    return store::result({store::ReceiptReply{receipt->response, store::kPendingTimestamp}});
  if (const auto* get = std::get_if<machine::SequenceGet>(&step)) return machine.read(*get, now);
  return machine.read(std::get<machine::StoreOperation>(step), now);
}

Trial read_branch(const StateMachine& machine, const machine::Transaction& part, machine::Branch branch,
                  ClusterTime now) {
  machine::Transacted done{.answers = {}, .branch = branch};
  std::size_t bytes = 0;
  for (const machine::Step& step : steps_of(part, branch)) {
    Outcome outcome = read_step(machine, step, now);
    if (const auto* result = outcome ? std::get_if<machine::StoreResult>(&*outcome) : nullptr)
      bytes += encoded_size(*result->result);
    if (store::kResponseBytes.is_exceeded_by(bytes)) outcome = std::unexpected(store::response_too_large());
    if (machine.keys().work().is_exhausted()) outcome = std::unexpected(store::too_much_work());
    if (outcome)
      machine::add_step_answer(*std::move(outcome), done.answers);
    else if (outcome.error().code == ErrorCode::NotFound &&
             std::holds_alternative<machine::SequenceGet>(step))
      done.answers.emplace_back(machine::Missing{});
    else
      return {std::move(outcome), static_cast<std::uint32_t>(done.answers.size())};
  }
  return {Outcome(std::move(done))};
}

bool needs_cold_values(const StateMachine& machine, const machine::Transaction& part) {
  if (machine.keys().usage().evictable_bytes == 0) return false;
  store::NeededValues needed;
  needed.add(machine, {{}, part});
  return std::ranges::any_of(needed.values(), [](const auto& it) { return it.second.is_cold(); });
}

}  // namespace

std::optional<Outcome> refuse_if_doomed(const StateMachine& machine,
                                        const machine::Transaction& transaction) {
  const store::Work::Budget budget(machine.keys().work(), doom_budget(machine));
  for (const machine::Condition& condition : transaction.conditions)
    if (is_doomed_within_budget(machine, condition)) return machine::refuse_condition(condition);
  return std::nullopt;
}

void check_kinds(const StateMachine& machine, const machine::Transaction& part, Vote& vote) {
  if (vote.fenced) return;
  if (auto refusal = store::check_conditions_for_imports(machine.keys(), part))
    vote.fenced = std::unexpected(*std::move(refusal));
  else
    vote.fenced = machine::refuse_other_kind(machine, part);
  if (vote.fenced) vote.failed_condition.reset();
}

bool can_probe(const machine::Step& step) {
  return std::holds_alternative<machine::SequenceGet>(step) ||
         store::request_as<store::GetKeyRequest>(step) != nullptr ||
         store::request_as<store::KeyExistsRequest>(step) != nullptr ||
         store::request_as<store::ScanKeysRequest>(step) != nullptr ||
         store::request_as<store::Receipt>(step) != nullptr;
}

Outcome answer_probe(const StateMachine& machine, const Probe& probe, ClusterTime now) {
  const machine::Transaction& part = *probe.part;
  if (!ranges::owns_all(machine.keys(), part)) return std::unexpected(ranges::moved());
  if (part.steps.empty() && !part.else_steps && probe.since == 0)
    if (auto refusal = refuse_if_doomed(machine, part)) return *std::move(refusal);
  store::Work& work = machine.keys().work();
  const store::Work::Budget budget(work, machine.rules().visits_max);
  if (probe.since != 0) {
    const bool is_unchanged = is_unchanged_since(machine, probe) && !work.is_exhausted();
    PAWL_SOMETIMES("commit.second-read-finds-a-change", !is_unchanged);
    return is_unchanged ? reply({Done{}}) : reply({Vote{.busy = true}});
  }
  if (needs_cold_values(machine, part)) return reply({Vote{.busy = true}});
  Vote vote{.number = sum_of_counters(machine, part), .timestamp = machine.keys().clock()};
  for (std::uint32_t at = 0; at < part.conditions.size() && !vote.failed_condition; ++at)
    if (!machine.holds(part.conditions[at]) || work.is_exhausted()) vote.failed_condition = at;
  check_kinds(machine, part, vote);
  vote.then_branch = read_branch(machine, part, machine::Branch::Then, now);
  if (part.else_steps) vote.else_branch = read_branch(machine, part, machine::Branch::Else, now);
  if (work.is_exhausted()) return std::unexpected(store::too_much_work());
  return reply({std::move(vote)});
}

}  // namespace pawl::commit
