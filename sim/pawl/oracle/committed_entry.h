#pragma once
// A committed entry together with what the model made of it.

#include <span>

#include "core/machine/operation.h"
#include "sim/pawl/model/locks.h"

namespace pawl::sim {

struct CommittedEntry {
  LogIndex index;
  std::span<const machine::Request> requests{};
  /// One per request.
  std::span<const machine::Outcome> outcomes{};
  std::span<const model::HolderChange> holders{};
};

}  // namespace pawl::sim
