#pragma once
// Adds external nodes to a simulator's command line.

#include "sim/cli/subject.h"

namespace pawl::sim::external {

/// Like simulate() of sim/cli/program.h. Every verb that takes a scenario also takes the flags of flags.h and
/// `-- COMMAND`, and then needs no file. All other scenarios go to `subject`.
int simulate_with_external_nodes(Subject subject, int argc, char** argv);

}  // namespace pawl::sim::external
