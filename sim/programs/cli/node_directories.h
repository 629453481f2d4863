#pragma once
// A node can change only its own disk. So an argument that names a real directory either names the node's
// data, which moves to that disk, or something that it reads, such as its code. A trial start tells which.

#include <string>
#include <vector>

#include "sim/programs/plan/cluster.h"

namespace pawl::sim::external {

/// `command` is what the user typed for the cluster's node. Prints a note for each argument that moves.
/// Throws CannotSimulate if an output would overwrite an argument.
void place_node_directories(const std::vector<std::string>& command, Cluster& cluster);

}  // namespace pawl::sim::external
