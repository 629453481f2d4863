#pragma once
// Refusals that depend on limits or on a request's form, which the model does not predict exactly.

#include "core/node/ask.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim {

/// Whether the outcome is a refusal for too much work or too many bytes, which the request can have caused.
bool exceeds_a_limit(const model::ClusterState& state, const machine::Request& request,
                     const machine::Outcome& outcome);
/// The same for the limits that the run has shrunk, which any request can reach.
bool exceeds_a_shrunk_limit(const machine::Outcome& outcome);

/// Otherwise a node must refuse it as InvalidArgument.
bool is_well_formed(const node::Ask& ask, const Plan& plan);
/// Whether the outcome is Unsupported, and the run began below the request's feature level.
bool awaits_an_upgrade(const node::Ask& ask, const machine::Outcome& outcome, const Plan& plan);

}  // namespace pawl::sim
