// Applies sim/base/secrets.h to a run of real programs.
#pragma once

#include "sim/base/secrets.h"
#include "sim/programs/plan/cluster.h"
#include "sim/run/run.h"

namespace pawl::sim::external {

/// Adds the credentials and the names that the scenario shows.
void add_known_secrets(const Cluster& cluster, Secrets& secrets);

/// Masks all texts of a run that has been judged. `story` may be null.
void mask_secrets(const Secrets& secrets, RunResult& result, Story* story);

}  // namespace pawl::sim::external
