#pragma once
// What the operator is told when this node meets another cluster at its members' addresses.

#include <string>

#include "core/identity/known_cluster.h"
#include "core/identity/other_clusters.h"
#include "core/recovery/issued.h"

namespace pawl::real {

/// Why a restored node refuses all requests, what it has issued, and what to do. Clients see this text, so it
/// names no sequence.
std::string yield_text(const identity::Rival& rival, const identity::KnownCluster& known,
                       const recovery::Issued& issued, WallTime now);

}  // namespace pawl::real
