#pragma once
// Lets a system that runs other processes make a run again, with what it has learnt from the first attempt.
// Only the last attempt is seen outside the worker. All of this does nothing without one.

#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/findings.h"

namespace pawl::sim {

/// If the step times out now, the run starts again with this word among its remedies(). Empty: it does not.
void note_remedy(std::string_view word);
/// Oldest first.
std::vector<std::string> remedies();

/// The run goes on after this violation, which counts even if the run never ends.
void report_passed_violation(const Violation& violation);

/// Whether discard_reported_run() has an effect.
bool can_discard_reported_run();
/// The run starts again at once. Discards the events, trace lines and choices that it has reported.
void discard_reported_run();

}  // namespace pawl::sim
