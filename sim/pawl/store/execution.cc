#include "sim/pawl/store/execution.h"

#include <algorithm>

#include "sim/pawl/store/roots.h"

namespace pawl::sim::model {

using machine::Outcome;

Execution::Execution(ClusterState& state, ClusterChoices choices)
    : state_(state),
      objects_(state.objects.emplace_back(state.objects.back())),
      choices_(std::move(choices)) {}

Execution::~Execution() {
  if (is_committed_) return;
  for (const KeyName& name : written_) state_.keys.writes_to(name).pop_back();
  state_.objects.pop_back();
}

bool Execution::commit() {
  is_committed_ = true;
  objects_.counters.end_request();
  if (may_have_emptied_a_root_) retire_counters();
  const std::uint64_t timestamp = choices_.timestamp;
  if (timestamp == 0) return written_.empty();
  objects_.timestamp = std::max(objects_.timestamp, timestamp);
  const std::uint64_t first = timestamp - later_revisions_;
  for (const KeyName& name : written_)
    if (state_.keys.sealed_until(name) >= first) return false;
  for (const KeySet& keys : touched_) {
    if (state_.keys.last_timestamp(keys, {state_.serial() - 1}) >= first) return false;
    state_.keys.seal(keys, timestamp);
  }
  return true;
}

void Execution::start_counter(const std::string& name) {
  const auto& numbers = choices_.numbers[std::string(root_of(name))];
  const std::uint64_t unreported = choices_.is_exhausted ? UINT64_MAX : 0;
  objects_.counters.start(name, state_.keys.group_of({"", name}),
                          numbers.empty() ? unreported : *numbers.begin() - 1, choices_.was_prepared);
}

void Execution::retire_counters() {
  std::set<std::string_view> roots;
  for (const auto& [name, sequence] : objects_.sequences.all()) roots.insert(root_of(name));
  for (const machine::ListedClaim& it : objects_.locks.claims()) roots.insert(root_of(it.lock.name));
  for (const auto& [root, counter] : objects_.counters.all())
    if (counter.is_in_use && !roots.contains(root))
      objects_.counters.retire(root, group_of_root(root, state_.keys.group_count()), choices_.is_in_step);
}

Outcome Execution::delete_sequence(const std::string& name) {
  objects_.sequence_expiries.erase(name);
  may_have_emptied_a_root_ = true;
  return objects_.sequences.apply({}, machine::SequenceDelete{name}, objects_.counters);
}

template <class SequenceChange>
Outcome Execution::apply(const SequenceChange& change) {
  if constexpr (std::is_same_v<SequenceChange, machine::SequenceDelete>) return delete_sequence(change.name);
  if (!state_.keys.live({"", change.name}).empty()) {
    if constexpr (std::is_same_v<SequenceChange, machine::SequenceReserve>)
      if (change.on_missing == machine::OnMissing::CreateOrAddToKey) return add_to_key(change);
    return failure(ErrorCode::WrongType);
  }
  start_counter(change.name);
  if constexpr (std::is_same_v<SequenceChange, machine::SequenceCreate>)
    if (!objects_.sequence_expiries.contains(change.name))
      objects_.sequences.make_permanent(moment({"", change.name}), change, objects_.counters);
  return objects_.sequences.apply(moment({"", change.name}), change, objects_.counters);
}

Outcome Execution::apply(const machine::SequenceGet& get) { return view({"", get.name}).read(get); }

const machine::Lock* Execution::holder(const machine::Guard& guard) {
  const machine::Lock* lock = objects_.holder(guard);
  return lock != nullptr && lock->ends > moment({"", guard.lock}).now ? lock : nullptr;
}

Outcome Execution::apply_to_locks(const machine::Request& request) {
  const std::string name(machine::sequence_name(request.operation));
  start_counter(name);
  Outcome outcome;
  change_locks([&](Locks& locks) {
    outcome = locks.apply(moment({"", name}), request.operation, request.guard, objects_.counters,
                          choices_.is_lock_held);
  });
  return outcome;
}

Outcome Execution::apply(const machine::Transaction& transaction) {
  for (const machine::Condition& condition : transaction.conditions)
    if (const auto* on_keys = std::get_if<machine::StoreCondition>(&condition))
      touched_.push_back(keys_of(*on_keys->compare));
  const auto branch =
      StateView{state_, state_.serial(), {}}.choose(transaction, choices_.has_failed_condition);
  if (!branch) return failure(branch.error());
  machine::Transacted done{{}, *branch};
  for (const machine::Step& step : steps_of(transaction, done.branch)) {
    Outcome outcome = std::visit([&](const auto& it) { return apply(it); }, step);
    if (outcome) {
      if (const auto* reserved = std::get_if<machine::Reserved>(&*outcome)) last_number_ = reserved->first;
      machine::add_step_answer(*std::move(outcome), done.answers);
      continue;
    }
    const bool may_be_missing = std::holds_alternative<machine::SequenceGet>(step) ||
                                std::holds_alternative<machine::SequenceDelete>(step);
    if (!may_be_missing || outcome.error().code != ErrorCode::NotFound) return outcome;
    done.answers.emplace_back(machine::Missing{});
  }
  return done;
}

Outcome Execution::run(const machine::Request& request) {
  if (request.guard && holder(*request.guard) == nullptr) return failure(ErrorCode::Fenced);
  const auto dispatch = [&]<class Operation>(const Operation& operation) {
    if constexpr (machine::kChangesLocks<Operation>)
      return apply_to_locks(request);
    else if constexpr (std::is_same_v<Operation, machine::CommitOperation>)
      return failure(ErrorCode::InvalidArgument);
    else
      return apply(operation);
  };
  return std::visit(dispatch, request.operation);
}

}  // namespace pawl::sim::model
