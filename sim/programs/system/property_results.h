#pragma once
// What a run says about each property: the user's, and those that the simulator always checks.

#include "sim/programs/run/phases.h"
#include "sim/run/run.h"

namespace pawl::sim::external {

/// Adds the counts of sim/oracle/property_counts.h. The verdict of the run must be final.
void add_property_counts(const ClusterRun& run, RunResult& result);

}  // namespace pawl::sim::external
