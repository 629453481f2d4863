#pragma once
// The operator starts a new cluster at the addresses of one that still runs. The functions return what is
// wrong, or an empty string.

#include <string>

#include "core/base/choices.h"

namespace pawl::sim {

/// All initial members of a cluster lose their disks. They must not start an empty cluster without an order,
/// and once a later member has called, the order must be forced.
std::string check_wiped_founders(Choices& choices);

/// Some of a restored node's members start with empty disks. It must keep the only vote while the other
/// machines could give the old cluster a majority.
std::string check_growth_of_a_restore(Choices& choices);

/// A backup is restored on one machine of a cluster that is its source, an earlier restore, or unrelated.
/// A restored node that votes alone never serves beside the other, and a cluster with its voters is never
/// stopped. A node that has yielded waits for the operator even if the other cluster falls silent.
std::string check_restore_beside_a_cluster(Choices& choices);

/// A site loses its power, a backup is restored at another, and the power returns. A takeover is refused
/// while the old cluster serves, and otherwise stops it for good. A client that the successor has served is
/// refused by the old cluster at once. A drill does neither, and failing back is another restore.
std::string check_second_site(Choices& choices);

}  // namespace pawl::sim
