#include "sim/pawl/store/lock_state.h"

#include <utility>

namespace pawl::sim::model {

LockState::LockState(std::uint64_t under_one_max)
    : data_(std::make_shared<const Data>(Data{Locks(under_one_max), {}})) {}

const machine::Lock* LockState::holder(const machine::Guard& guard) const {
  for (const auto& [lock, holds] : claims())
    if (holds && lock.name == guard.lock && (guard.token == 0 || guard.token == lock.token)) return &lock;
  return nullptr;
}

std::vector<HolderChange> LockState::change(const std::function<void(Locks&)>& edit) {
  Data next{data_->model, {}};
  edit(next.model);
  std::vector<HolderChange> changes = next.model.take_holder_changes();
  next.claims =
      std::get<machine::LocksListed>(*next.model.query(machine::LockList{.limit = UINT64_MAX})).claims;
  data_ = std::make_shared<const Data>(std::move(next));
  return changes;
}

}  // namespace pawl::sim::model
