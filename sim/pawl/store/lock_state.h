#pragma once
// The locks of all groups at one place of the serial order. Copies share their data until one changes.

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "sim/pawl/store/lock_model.h"

namespace pawl::sim::model {

class LockState {
 public:
  explicit LockState(std::uint64_t under_one_max = kLocksUnderOneMax);

  /// By name, then in the order of the queue.
  std::span<const machine::ListedClaim> claims() const { return data_->claims; }
  /// Token 0 matches the first holder.
  const machine::Lock* holder(const machine::Guard& guard) const;
  /// As a holder or in the queue.
  bool has_claim(const machine::Guard& guard) const { return data_->model.may_hold(guard); }
  machine::Outcome query(const machine::Query& query) const { return data_->model.query(query); }

  /// Returns who has become or ceased to be a holder.
  std::vector<HolderChange> change(const std::function<void(Locks&)>& edit);

 private:
  struct Data {
    Locks model;
    std::vector<machine::ListedClaim> claims;
  };

  std::shared_ptr<const Data> data_;
};

}  // namespace pawl::sim::model
