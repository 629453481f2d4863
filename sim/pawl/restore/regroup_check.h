#pragma once
// The part of the oracle safe-restore that concerns a change of the group count.

#include <cstdint>
#include <string>

#include "sim/pawl/client/session.h"
#include "sim/pawl/restore/restored_node.h"

namespace pawl::sim {

/// Whether some lock has a session under another partition key, which several groups cannot keep.
bool has_session_across_partition_keys(const recovery::Recovered& recovered);

/// Whether a cluster with this many groups takes the request at all.
bool suits_group_count(const machine::Request& request, std::uint64_t groups);

/// Compares two clusters that have taken no step: `after` is `before` with another group count. It then
/// repeats the old clients' requests on both. Returns what is wrong, or an empty string.
std::string check_regrouping(RestoredNode& before, RestoredNode& after, const PawlSession& me);

}  // namespace pawl::sim
