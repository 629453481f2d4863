#pragma once
// A run has room for only a few orders of its operator, and for no new node. These checks take a membership
// that the run has reached, work out every order that could come next, and compare the results with the rules
// of docs/membership.md and docs/sharding.md. They return what is wrong, or nothing.

#include <cstdint>
#include <string>

#include "core/raft/configuration.h"

namespace pawl::sim {

/// `members` is not joint, and has each node once.
std::string check_member_orders(const raft::Configuration& members);
/// Also grows the cluster by two nodes.
std::string check_placement_orders(raft::Configuration members, std::uint64_t groups, std::uint64_t replicas);

}  // namespace pawl::sim
