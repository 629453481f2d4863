#pragma once
// Real programs as a system under test. The simulator's templates stay in system.cc.

#include <memory>
#include <span>

#include "sim/programs/plan/cluster.h"
#include "sim/run/run.h"
#include "sim/scenario/plain_scenario.h"

namespace pawl::sim::external {

// What a scenario may name.
PlainWords node_words();
PlainWords server_words();

std::span<const OracleRule> external_rules();
RunnerSource cluster_runs(const PlainScenario& scenario, std::shared_ptr<const Cluster> cluster);

}  // namespace pawl::sim::external
