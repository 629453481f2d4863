#pragma once
// What the runs of real programs depend on, for the record of a failure.

#include "sim/programs/plan/cluster.h"
#include "sim/run/origin.h"

namespace pawl::sim::external {

/// The CPU model, the images, the copied files, and the programs that the commands name. It leaves out files
/// that hold credentials, because a digest would let anybody test a guess.
RunInputs inputs_of_programs(const Cluster& cluster);

}  // namespace pawl::sim::external
