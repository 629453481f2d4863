#pragma once
// A committed entry together with what the model made of it.

#include <span>

#include "core/machine/operation.h"
#include "sim/pawl/store/lock_model.h"

namespace pawl::sim {

struct CommittedEntry {
  LogIndex index;
  std::span<const machine::Request> requests{};
  /// One per request.
  std::span<const machine::Outcome> outcomes{};
  std::span<const model::HolderChange> holders{};
};

inline bool is_released_by_client(const machine::Guard& claim, const CommittedEntry& entry) {
  for (std::size_t i = 0; i < entry.requests.size(); ++i) {
    const auto* release = std::get_if<machine::LockRelease>(&entry.requests[i].operation);
    if (release == nullptr || release->is_over || !entry.outcomes[i]) continue;
    if (release->name == claim.lock && release->token == claim.token &&
        std::holds_alternative<machine::Released>(*entry.outcomes[i]))
      return true;
  }
  return false;
}

}  // namespace pawl::sim
