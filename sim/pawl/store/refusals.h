#pragma once
// Refusals that depend on limits or on a request's form, which the model does not predict exactly.

#include "core/node/ask.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim {

/// Whether the outcome is Exhausted, and the request can exceed a limit at some place of the serial order
/// from `first` on.
bool exceeds_a_limit(const model::ClusterState& state, std::uint64_t first, const machine::Request& request,
                     const machine::Outcome& outcome);

/// Whether an idempotency record may keep only the revision of this result, so that a retry gets AlreadyDone.
bool may_be_shortened(const machine::Outcome& outcome, std::uint64_t answer_bytes_max);

/// Otherwise a node must refuse it as InvalidArgument.
bool is_well_formed(const node::Ask& ask, const Plan& plan);

}  // namespace pawl::sim
