#pragma once
// The operator starts a new cluster at the addresses of one that still runs. Both functions return what is
// wrong, or an empty string.

#include <string>

#include "core/base/choices.h"

namespace pawl::sim {

/// All initial members of a cluster lose their disks. They must not start an empty cluster without an order,
/// and once a later member has called, the order must be forced.
std::string check_wiped_founders(Choices& choices);

/// A backup is restored on one machine of a cluster that is its source, an earlier restore, or unrelated.
/// Exactly one of the two may serve, and the other waits for the operator even if that one falls silent.
std::string check_restore_beside_a_cluster(Choices& choices);

}  // namespace pawl::sim
