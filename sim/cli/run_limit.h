#pragma once
// Ends the runs that are still under way well after a command's time is up, or after a signal.

#include <chrono>
#include <optional>

#include "sim/run/run.h"

namespace pawl::sim {

/// Each run of the returned source is interrupted if it continues for 3 s after a signal, or after `deadline`
/// for 10 s and three times as long as the slowest run that has ended.
RunnerSource with_run_limit(RunnerSource source,
                            std::optional<std::chrono::steady_clock::time_point> deadline);

}  // namespace pawl::sim
