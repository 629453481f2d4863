#pragma once
// Detects nondeterminism by running a seed again and comparing the two runs event by event.

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/run/run.h"

namespace pawl::sim {

/// The events of a run, with which those of another are compared.
using EventLog = std::vector<RunProgress>;

/// Gets a failing run before it is repeated. Returns true if it takes over, and calls repeat_failure() later.
/// May be called on any thread.
using RepeatLater = std::function<bool(const RunResult& result, const EventLog& events)>;

using RepeatUse = std::function<void(const Runner&, const RunSettings&)>;

/// Wraps `source` so that every failing run, and every run whose seed `is_sampled`, is repeated. A run that
/// differs becomes a violation of `deterministic` at the first differing event.
RunnerSource with_determinism_check(RunnerSource source, std::function<bool(std::uint64_t seed)> is_sampled,
                                    RepeatLater repeats_later = {});

/// Repeats the failing run `first` with `runner`, and turns it into that violation if the two differ. `use`
/// may make the repeat serve another purpose too: its first run with the runner that it gets must be the
/// whole run of the settings that it gets. If that differs, `use` is left by an exception, and may be called
/// again. A provisional failure is replaced by what the repeat shows, which may be no violation.
void repeat_failure(RunResult& first, const EventLog& events, const Runner& runner, RunSettings settings,
                    const RepeatUse& use);

bool is_nondeterministic(const RunResult& result);

}  // namespace pawl::sim
