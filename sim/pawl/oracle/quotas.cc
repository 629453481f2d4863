#include "sim/pawl/oracle/quotas.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/overloaded.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/store/branches.h"

namespace pawl::sim {
namespace {

/// The names that it makes sequences of, should there be none.
std::vector<std::string_view> makes(const machine::Operation& operation) {
  std::vector<std::string_view> names;
  const auto add = Overloaded{[&](const machine::SequenceCreate& it) { names.push_back(it.name); },
                              [&](const machine::SequenceReserve& it) {
                                if (it.on_missing != machine::OnMissing::Refuse) names.push_back(it.name);
                              },
                              [](const auto&) {}};
  if (const auto* transaction = std::get_if<machine::Transaction>(&operation)) {
    for (const auto steps : model::branches_of(*transaction))
      for (const machine::Step& step : steps) std::visit(add, step);
  } else {
    std::visit(add, operation);
  }
  return names;
}

bool lengthens_owner(const machine::Operation& operation, const machine::LockTable& locks) {
  const auto* renew = std::get_if<machine::LockRenew>(&operation);
  if (renew == nullptr || !renew->owner) return false;
  const machine::Lock* claim = locks.find({.name = renew->name, .token = renew->token});
  return claim != nullptr && renew->owner->size() > claim->owner.size();
}

}  // namespace

bool is_growing_set(const machine::Request& request, const machine::StateMachine& state) {
  const auto* set = store::request_as<store::SetKeyRequest>(request.operation);
  if (set == nullptr || request.key) return false;
  const store::Version* before = set->sequential ? nullptr : state.keys().find(set->space, set->key);
  if (before == nullptr || state.keys().space(set->space).head().manual) return true;
  const bool gets_lifetime = set->ttl_ms != 0 || set->expire_at_ms != 0 || set->session;
  const std::size_t size = set->keep_value ? before->stored_size() : set->value.size();
  if (set->keep_ttl || gets_lifetime == before->has_lifetime()) return size > before->stored_size();
  return gets_lifetime && size >= before->stored_size();
}

bool may_add_sequence(const machine::Operation& operation) { return !makes(operation).empty(); }

bool may_add_claim(const machine::Operation& operation) {
  return std::holds_alternative<machine::LockAcquire>(operation);
}

std::uint64_t Quotas::resident_bytes(const NodeStep& step) const {
  const machine::StateMachine& state = step.machine.machine();
  return state.sequence_bytes() - (evicts_ ? state.store_usage().evictable_bytes : 0);
}

void Quotas::stepped(const NodeStep& step) {
  const bool shows_what_it_saw =
      std::exchange(applied_[step.node.value], step.status.applied) == step.status.applied &&
      !step.status.is_applying;
  if (step.persist == nullptr || step.status.raft.role != raft::Role::Leader) return;
  for (const raft::Entry& entry : step.persist->log.append) {
    if (entry.command == nullptr || entry.term != step.status.raft.term) continue;
    for (const machine::Request& request : entry.command->requests) {
      if (shows_what_it_saw && is_growing_set(request, step.machine.machine()) &&
          resident_bytes(step) >= quota_.sequence_bytes)
        object(step, "a value", resident_bytes(step), quota_.sequence_bytes);
      const bool renews = std::holds_alternative<machine::LockRenew>(request.operation);
      if (!renews && !may_add_claim(request.operation) && !may_add_sequence(request.operation)) continue;
      const bool is_new = !request.key || keys_.insert(*request.key).second;
      // What a step applies it does after it let them in, and may have made room or taken it.
      if (is_new && shows_what_it_saw) look_at(step, request);
    }
  }
}

void Quotas::look_at(const NodeStep& step, const machine::Request& request) {
  const machine::StateMachine& machine = step.machine.machine();
  if (may_add_claim(request.operation) && machine.locks().bytes() >= quota_.lock_bytes)
    return object(step, "a new lock holder or waiter", machine.locks().bytes(), quota_.lock_bytes);
  if (machine.locks().bytes() >= quota_.lock_bytes && lengthens_owner(request.operation, machine.locks()))
    return object(step, "a longer lock owner name", machine.locks().bytes(), quota_.lock_bytes);
  if (resident_bytes(step) < quota_.sequence_bytes) return;
  // The name of a key becomes no sequence.
  const auto is_missing = [&](std::string_view name) {
    return !machine.query(machine::SequenceGet{std::string(name)}) &&
           machine.keys().find("", name) == nullptr;
  };
  if (std::ranges::any_of(makes(request.operation), is_missing))
    object(step, "a new sequence", resident_bytes(step), quota_.sequence_bytes);
}

void Quotas::object(const NodeStep& step, std::string_view what, std::uint64_t is, std::uint64_t most) const {
  findings_->violated(oracle::kBounds,
                      fmt::format("node {} accepted {} although {} bytes are in use and the quota is {}",
                                  step.node.value, what, is, most));
}

}  // namespace pawl::sim
