#pragma once
// Violations that are due to the simulator, the machine or a setting, and not to the programs.

#include <string>

#include "sim/programs/run/phases.h"

namespace pawl::sim::external {

/// What went wrong and the remedy; empty if the violation stands.
std::string own_limit_behind(const ClusterRun& run, const Violation& violation);

}  // namespace pawl::sim::external
