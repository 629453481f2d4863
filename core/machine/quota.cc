#include "core/machine/quota.h"

#include <algorithm>
#include <string_view>
#include <variant>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/growth.h"

namespace pawl::machine {

namespace {

const Transaction* transaction_in(const Request& request) {
  const auto* prepare = commit::request_as<commit::Prepare>(request);
  return prepare != nullptr ? &*prepare->part : std::get_if<Transaction>(&request.operation);
}

}  // namespace

bool StateMachine::has_room_for_keys(const Request& request, const Quota& quota) const {
  // No request writes more values than this in one group.
  constexpr std::uint64_t kAddedBytesMax = 16U << 20U;
  if (sequence_bytes() + kAddedBytesMax <= quota.sequence_bytes) return true;
  const auto add_to = [](store::Growth& growth, const auto& step) {
    if (const auto* operation = std::get_if<StoreOperation>(&step)) growth.add(*operation);
    if (const auto* reserve = std::get_if<SequenceReserve>(&step)) growth.add(*reserve);
  };
  store::Growth alone(*keys_, sequences_);
  add_to(alone, request.operation);
  std::uint64_t added = alone.bytes();
  if (const Transaction* transaction = transaction_in(request)) {
    for (const Branch branch : kBranches) {
      store::Growth growth(*keys_, sequences_);
      for (const Step& step : steps_of(*transaction, branch)) add_to(growth, step);
      added = std::max(added, growth.bytes());
    }
  }
  return added == 0 || sequence_bytes() + added <= quota.sequence_bytes || answered_.is_settled(request);
}

bool StateMachine::has_room_for(const Request& request, const Quota& quota) const {
  const bool takes_sequences = sequence_bytes() < quota.sequence_bytes;
  const bool takes_locks = locks_.bytes() < quota.lock_bytes;
  if (takes_sequences && takes_locks) return true;
  const Operation& operation = request.operation;
  // Whoever lost the answer has what it told of, and would not know.
  if (request.key && answered_.remembers(request)) return true;
  const auto is_there = [&](std::string_view name) {
    return takes_sequences || sequences_.find(name) != SequenceTable::Place::None;
  };
  const auto fits = Overloaded{
      [&](const SequenceCreate& create) { return is_there(create.name); },
      [&](const SequenceReserve& reserve) {
        // has_room_for_keys() judges an addition to a key.
        return reserve.on_missing == OnMissing::Refuse || is_there(reserve.name) ||
               (reserve.on_missing == OnMissing::CreateOrAddToKey &&
                keys_->find("", reserve.name) != nullptr);
      },
      [&](const LockAcquire&) { return takes_locks; },
      [&](const LockRenew& renew) {
        const Lock* claim = locks_.find({.name = renew.name, .token = renew.token});
        return takes_locks || !renew.owner || claim == nullptr || renew.owner->size() <= claim->owner.size();
      },
      [&](const StoreOperation& it) {
        const auto* step = store::request_as<store::ImportRequest>(it);
        const auto is_kept = [&](const store::ImportedLease& lease) {
          return lease.lease_ms == 0 || locks_.first_holder(lease.name) != nullptr;
        };
        return takes_locks || step == nullptr || std::ranges::all_of(step->leases, is_kept);
      },
      [](const auto&) { return true; },
  };
  const auto* transaction = transaction_in(request);
  if (transaction == nullptr) return std::visit(fits, operation);
  const auto step_fits = [&](const Step& step) { return std::visit(fits, step); };
  // Which branch will run is not known before it is applied.
  if (!std::ranges::all_of(steps_of(*transaction, Branch::Else), step_fits)) return false;
  return std::ranges::all_of(transaction->steps, step_fits);
}

}  // namespace pawl::machine
