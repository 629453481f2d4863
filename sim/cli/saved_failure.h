#pragma once
// A scenario that `minimize` has saved begins with the violation that it reproduced, and with the faults of
// that run.

#include <cstdio>
#include <string>

#include "sim/cli/subject.h"
#include "sim/isolation/isolate.h"
#include "sim/search/minimize.h"

namespace pawl::sim {

/// The first lines of such a file.
std::string saved_failure_header(const Minimized& minimized);

/// If the scenario was saved for a violation that it no longer reproduces, this searches the runs around its
/// own. The scenario then makes the run that has the violation. If there is none, and one of the saved faults
/// no longer strikes, its result is unknown. Prints what has happened, and returns that as a warning.
std::string follow_saved_failure(std::FILE* out, ScenarioFile& scenario, const Isolation& isolation,
                                 const std::string& oracles_off);

}  // namespace pawl::sim
