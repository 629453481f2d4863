#pragma once
// The steps of a transaction, for whoever looks at all of them.

#include <array>
#include <span>

#include "core/machine/operation.h"

namespace pawl::sim::model {

/// Then and else; one that is not there has no steps. They live as long as the transaction.
inline std::array<std::span<const machine::Step>, 2> branches_of(const machine::Transaction& transaction) {
  std::array<std::span<const machine::Step>, 2> both{transaction.steps, {}};
  if (transaction.else_steps) both[1] = *transaction.else_steps;
  return both;
}

}  // namespace pawl::sim::model
