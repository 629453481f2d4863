#pragma once
// SIGINT and SIGTERM: the first ends the work, so that it is summed up (see run_limit.h). Those of the next
// 3 s count as the same one, and a later one ends the program.

#include "sim/base/exit_code.h"

namespace pawl::sim {

void end_work_on_signals();

/// Whether a signal came; for any thread.
bool is_interrupted();

/// How the program is to end if a signal came, by which one it was.
ExitCode interrupted_code();

}  // namespace pawl::sim
