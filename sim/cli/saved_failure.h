#pragma once
// Follows a known failure through changes of the system. A scenario that `minimize` has saved begins with the
// violation that it reproduced, and with the faults of that run. The command line can also name a failure.

#include <cstdio>
#include <string>

#include "sim/cli/subject.h"
#include "sim/isolation/isolate.h"
#include "sim/run/report.h"
#include "sim/search/minimize.h"

namespace pawl::sim {

/// The first lines of such a file.
std::string saved_failure_header(const Minimized& minimized);

/// If the command line names evidence whose run has a list of choices, the scenario makes that run.
void take_recorded_choices(ScenarioFile& scenario);

/// Does the same. If the scenario's run then no longer has the violation for which it was saved or named,
/// this searches the runs around it, and the scenario makes one that has. If there is none, the run of a
/// named failure is unknown, and that of a saved one only if one of its faults no longer strikes. Prints what
/// has happened, and returns that as a warning.
std::string follow_saved_failure(std::FILE* out, ScenarioFile& scenario, const Isolation& isolation,
                                 const Invocation& invocation);

}  // namespace pawl::sim
