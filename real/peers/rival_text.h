#pragma once
// What the operator is told when this node meets another cluster at its members' addresses.

#include <string>
#include <vector>

#include "core/identity/known_cluster.h"
#include "core/recovery/issued.h"

namespace pawl::real {

/// Why a restored node refuses all requests, what it has issued, and what to do. Clients see this text, so it
/// names no sequence. `running` are the nodes of the other cluster; none if it has no quorum now.
std::string yield_text(const std::vector<NodeId>& running, const identity::KnownCluster& known,
                       const recovery::Issued& issued, WallTime now);

}  // namespace pawl::real
