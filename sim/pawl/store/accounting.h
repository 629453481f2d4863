#pragma once
// The oracle counters-add-up, for one group without holds. Both functions return what is wrong, or an empty
// string.

#include <string>

#include "sim/pawl/store/cluster_state.h"
#include "sim/pawl/store/replay.h"

namespace pawl::sim {

/// The group's counters equal those of a replica that is built from its rows, and each key counts what
/// docs/keys.md says.
std::string recount(const machine::StateMachine& stored, const model::ClusterState& state, GroupId group);

/// Deletes everything on a copy of the group. The quota must return at once, except for what is kept for
/// good, and history and idempotency records must go in time.
std::string delete_everything(const GroupReplay& replay, const model::ClusterState& state, GroupId group);

}  // namespace pawl::sim
