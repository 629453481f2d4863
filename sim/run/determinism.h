#pragma once
// Detects nondeterminism by running a seed again and comparing the two runs event by event.

#include <cstdint>
#include <functional>

#include "sim/run/run.h"

namespace pawl::sim {

/// Wraps `source` so that every failing run, and every run whose seed `is_sampled`, is repeated. A run that
/// differs becomes a violation of `deterministic` at the first differing event. Each runner may briefly
/// hold a second runner of `source`.
RunnerSource with_determinism_check(RunnerSource source, std::function<bool(std::uint64_t seed)> is_sampled);

bool is_nondeterministic(const RunResult& result);

}  // namespace pawl::sim
