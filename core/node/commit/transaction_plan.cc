#include "core/node/commit/transaction_plan.h"

#include <algorithm>
#include <utility>

#include "core/base/overloaded.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/commit/probe.h"
#include "core/machine/ranges/transfer.h"
#include "core/machine/refuse.h"
#include "core/machine/responses.h"
#include "core/machine/store/sequential.h"
#include "core/machine/store/writer.h"

namespace pawl::node {
namespace {

const std::string& name_in(const auto& step_or_condition) {
  return std::visit([](const auto& it) -> const std::string& { return it.name; }, step_or_condition);
}

const store::SetKeyRequest* numbered_set(const machine::Step& step) {
  const auto* set = store::request_as<store::SetKeyRequest>(step);
  return set != nullptr && (set->append_number || (set->sequential && name_in(step).empty())) ? set : nullptr;
}

bool is_simple_read(const machine::Step& step) {
  // A scan of several groups reports one revision, up to which only an entry can advance their clocks.
  const auto* scan = store::request_as<store::ScanKeysRequest>(step);
  return commit::can_probe(step) &&
         (scan == nullptr || (!name_in(step).empty() && !store::is_ranged(scan->space)));
}

void insert_step(TransactionPlan::Part& part, machine::Branch branch, std::size_t position,
                 const machine::Step& step) {
  machine::Transaction& own = *part.prepare.part;
  if (branch == machine::Branch::Else && !own.else_steps) own.else_steps.emplace();
  std::vector<machine::Step>& steps = branch == machine::Branch::Then ? own.steps : *own.else_steps;
  std::vector<std::size_t>& positions = part.steps[static_cast<std::size_t>(branch)];
  const auto place = positions.insert(std::ranges::lower_bound(positions, position), position);
  steps.insert(steps.begin() + (place - positions.begin()), step);
}

/// Only the coordinator knows the size of a whole deletion, so its parts do not carry `within_history`.
machine::Step step_for_parts(const machine::Step& step) {
  const auto* range = store::request_as<store::DeleteRangeRequest>(step);
  if (range == nullptr || !range->within_history) return step;
  store::DeleteRangeRequest plain = *range;
  plain.within_history = false;
  return store::operation({std::move(plain)});
}

/// A step on all groups has a result from each.
void add_result(const machine::Step& step, const machine::StepAnswer& part, machine::StepAnswer& total) {
  const auto* earlier = std::get_if<machine::StoreResult>(&total);
  if (earlier == nullptr) {
    total = part;
    return;
  }
  // Of the two halves of a sequential key, only the numbering half reports a key.
  if (const auto* write = store::reply_as<store::WriteReply>(part)) {
    if (write->key.empty()) total = part;
    return;
  }
  store::StepResult merged = *earlier->result;
  store::merge(std::get<machine::StoreOperation>(step), merged, *std::get<machine::StoreResult>(part).result);
  total = store::result(std::move(merged));
}

}  // namespace

void TransactionPlan::for_each_part(std::string_view name, const auto& visit) {
  if (!name.empty()) return visit(parts_[commit::group_of_name(name, groups_)]);
  for (GroupId group; group.value < groups_; group = group.next()) visit(parts_[group]);
}

TransactionPlan::TransactionPlan(machine::Request request, std::uint64_t groups, const RangeCache& cache,
                                 Settings settings)
    : groups_(groups), settings_(settings) {
  if (auto* transaction = std::get_if<machine::Transaction>(&request.operation)) {
    transaction_ = std::move(*transaction);
  } else {
    transaction_.steps.push_back(*machine::step_of(std::move(request.operation)));
    is_single_ = true;
  }
  if (settings.else_branch == ElseBranch::Certain) {
    transaction_.conditions.clear();
    transaction_.steps.clear();
  }
  may_be_refused_ = settings.else_branch == ElseBranch::Unknown && !request.guard &&
                    !transaction_.conditions.empty() &&
                    std::ranges::all_of(steps_of(transaction_, machine::Branch::Else), is_simple_read);
  if (request.guard)
    for_each_part(request.guard->lock, [&](Part& part) { part.prepare.guard = request.guard; });
  for (std::size_t at = 0; at < transaction_.conditions.size(); ++at) add_condition(at, cache);
  for (const machine::Branch branch : machine::kBranches) {
    std::size_t position = 0;
    for (const machine::Step& step : steps_of(transaction_, branch))
      add_step(branch, position++, is_single_ ? step_for_parts(step) : step, cache);
  }
}

TransactionPlan::TransactionPlan(const commit::RangeTransfer& transfer, std::uint64_t groups,
                                 std::uint32_t keys_max)
    : groups_(groups), has_unresolved_(true) {
  for (const GroupId group :
       {GroupId{transfer.source}, GroupId{transfer.destination}, home_of_space(transfer.space, groups)})
    parts_[group].prepare.transfer.emplace(transfer).receiver = static_cast<std::uint32_t>(group.value);
  transaction_.steps.emplace_back(store::operation({store::ScanKeysRequest{
      .space = transfer.space, .start = transfer.start, .end = transfer.end, .limit = keys_max}}));
  insert_step(parts_[{transfer.source}], machine::Branch::Then, 0, transaction_.steps.front());
}

void TransactionPlan::add_condition(std::size_t position, const RangeCache& cache) {
  const auto add = [&](Part& part, const machine::Condition& piece) {
    part.prepare.part->conditions.push_back(piece);
    part.conditions.push_back(position);
  };
  const machine::Condition& condition = transaction_.conditions[position];
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  if (on_keys == nullptr || !store::is_ranged(on_keys->compare->space))
    return for_each_part(name_in(condition), [&](Part& part) { add(part, condition); });
  for (const auto& [group, piece] : pieces_of(*on_keys, cache.find(on_keys->compare->space, groups_)))
    add(parts_[group], piece);
}

void TransactionPlan::add_step(machine::Branch branch, std::size_t position, const machine::Step& step,
                               const RangeCache& cache) {
  if (const auto* it = std::get_if<machine::StoreOperation>(&step); it != nullptr && store::is_ranged(*it)) {
    for (const auto& [group, piece] :
         pieces_of(*it, cache.find(store::selection_of(*it->step).space, groups_)))
      insert_step(parts_[group], branch, position, piece);
    return;
  }
  const store::SetKeyRequest* set = numbered_set(step);
  if (set == nullptr)
    return for_each_part(name_in(step), [&](Part& part) { insert_step(part, branch, position, step); });
  has_unresolved_ = true;
  if (set->sequential) add_step(branch, position, store::operation({store::numbering_half(*set)}));
  if (name_in(step).empty() && !settings_.reserves_all_groups) return;
  commit::Claim claim{.root = std::string(machine::root_of(name_in(step))), .writes = true};
  if (set->space.empty()) claim.prefix = set->key;
  for_each_part(name_in(step), [&](Part& part) { part.prepare.claims.push_back(claim); });
}

bool TransactionPlan::can_probe() const {
  const auto is_plain = [](const auto& it) {
    return !it.second.prepare.guard && !it.second.prepare.transfer && it.second.prepare.claims.empty();
  };
  return std::ranges::all_of(parts_, is_plain) && std::ranges::all_of(transaction_.steps, is_simple_read) &&
         std::ranges::all_of(steps_of(transaction_, machine::Branch::Else), is_simple_read);
}

void TransactionPlan::hold_whole_groups() {
  for (auto& [group, part] : parts_) part.prepare.claims.emplace_back();
}

std::set<GroupId> TransactionPlan::resolve(const Votes& votes) {
  if (!std::exchange(has_unresolved_, false)) return {};
  const auto& transfer = parts_.begin()->second.prepare.transfer;
  return transfer ? resolve_transfer(votes.at({transfer->source})) : resolve_numbers(votes);
}

std::set<GroupId> TransactionPlan::resolve_transfer(const commit::Vote& source) {
  const store::ScanKeysReply* page = ranges::page_in(source);
  if (page == nullptr) return {};
  std::set<GroupId> changed;
  transaction_.steps.clear();
  for (auto& [group, part] : parts_) {
    changed.insert(group);
    part.prepare.part->steps.clear();
    part.steps = {};
    commit::RangeTransfer& transfer = *part.prepare.transfer;
    if (!page->next.empty()) transfer.end = page->next;
    for (std::size_t at = 0; transfer.receiver == transfer.destination && at < page->entries.size(); ++at) {
      const store::KeyValue& it = page->entries[at];
      transfer.keys.push_back({it.key, std::string(it.value.view()), it.revision, it.create_revision,
                               it.version, source.lifetimes[at].ttl_ms});
    }
  }
  return changed;
}

std::set<GroupId> TransactionPlan::resolve_numbers(const Votes& votes) {
  const machine::Outcome first = combine(votes);
  if (!first) return {};
  const auto& done = std::get<machine::Transacted>(*first);
  std::set<GroupId> changed;
  std::int64_t number = 0;
  for (std::size_t at = 0; at < done.answers.size(); ++at) {
    if (const auto* reserved = std::get_if<machine::Reserved>(&done.answers[at])) number = reserved->first;
    const store::SetKeyRequest* unresolved = numbered_set(steps_of(transaction_, done.branch)[at]);
    if (unresolved == nullptr) continue;
    store::SetKeyRequest set = *unresolved;
    if (set.sequential)
      set = store::writing_half(set, store::reply_as<store::WriteReply>(done.answers[at])->key);
    else
      set.key = store::numbered_key(set, number);
    numbered_keys_[at] = set.key;
    set.append_number = false;
    set.digits = 0;
    const machine::Step step = store::operation({std::move(set)});
    add_step(done.branch, at, step);
    changed.insert(commit::group_of_name(name_in(step), groups_));
  }
  return changed;
}

machine::Outcome TransactionPlan::combine(const Votes& votes) const {
  if (settings_.else_branch == ElseBranch::Certain) return combine_branch(votes, machine::Branch::Else);
  std::size_t failed = SIZE_MAX;
  const machine::Outcome* wrong_kind = nullptr;
  // As within one group, a lost guard comes before all other refusals.
  for (const auto& [group, vote] : votes)
    if (vote.fenced && vote.fenced->error().code == ErrorCode::Fenced) return *vote.fenced;
  for (const auto& [group, vote] : votes) {
    if (vote.fenced && vote.fenced->error().code != ErrorCode::WrongType) return *vote.fenced;
    if (vote.fenced) wrong_kind = &*vote.fenced;
    if (vote.failed_condition) failed = std::min(failed, parts_.at(group).conditions[*vote.failed_condition]);
  }
  if (failed == SIZE_MAX && wrong_kind != nullptr) return *wrong_kind;
  if (failed == SIZE_MAX) return combine_branch(votes, machine::Branch::Then);
  if (transaction_.else_steps) return combine_branch(votes, machine::Branch::Else);
  return machine::refuse_condition(transaction_.conditions[failed]);
}

machine::Outcome TransactionPlan::combine_branch(const Votes& votes, machine::Branch branch) const {
  const auto steps = steps_of(transaction_, branch);
  machine::Transacted done{std::vector<machine::StepAnswer>(steps.size(), machine::Missing{}), branch};
  std::map<std::size_t, Error> errors;
  for (const auto& [group, vote] : votes) {
    const std::vector<std::size_t>& positions = parts_.at(group).steps[static_cast<std::size_t>(branch)];
    if (positions.empty()) continue;
    const commit::Trial& trial = branch == machine::Branch::Then ? *vote.then_branch : *vote.else_branch;
    if (!trial.outcome->has_value()) {
      errors.emplace(positions[trial.failed_step], trial.outcome->error());
      continue;
    }
    const auto& answers = std::get<machine::Transacted>(**trial.outcome).answers;
    for (std::size_t at = 0; at < positions.size(); ++at)
      add_result(steps[positions[at]], answers[at], done.answers[positions[at]]);
  }
  if (errors.empty()) return done;
  const auto& [position, error] = *errors.begin();
  if (is_single_) return std::unexpected(error);
  done.answers.resize(position);
  return machine::refuse_step(done, steps.size(), name_in(steps[position]), error);
}

machine::Outcome TransactionPlan::outcome(const Votes& votes, std::uint64_t timestamp) const {
  machine::Outcome combined = combine(votes);
  if (!combined) return combined;
  auto& answers = std::get<machine::Transacted>(*combined).answers;
  if (const auto* range =
          is_single_ ? store::request_as<store::DeleteRangeRequest>(transaction_.steps.front()) : nullptr;
      range != nullptr && range->within_history) {
    const auto* reply = store::reply_as<store::DeleteRangeReply>(answers.front());
    if (reply != nullptr && reply->exceeds_history) return std::unexpected(store::history_exceeded(*reply));
  }
  std::size_t bytes = 0;
  for (std::size_t at = 0; at < answers.size(); ++at) {
    const auto* pending = std::get_if<machine::StoreResult>(&answers[at]);
    if (pending == nullptr) continue;
    store::StepResult result = *pending->result;
    replace_timestamp(result, store::kPendingTimestamp, timestamp);
    if (numbered_keys_.contains(at)) std::get<store::WriteReply>(result.value).key = numbered_keys_.at(at);
    bytes += encoded_size(result);
    answers[at] = store::result(std::move(result));
  }
  if (store::kResponseBytes.is_exceeded_by(bytes)) return std::unexpected(store::response_too_large());
  if (!is_single_) return combined;
  return std::visit(Overloaded{[](const machine::Missing&) {
                                 return machine::refuse(ErrorCode::NotFound,
                                                        "no such sequence: nothing to delete");
                               },
                               [](const auto& answer) { return machine::Outcome(answer); }},
                    answers.front());
}

}  // namespace pawl::node
