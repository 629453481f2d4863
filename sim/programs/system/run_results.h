#pragma once
// Turns the record of a run that has ended into its result, and saves what its hosts have left.

#include <span>
#include <vector>

#include "sim/programs/system/program_plan.h"

namespace pawl::sim::external {

/// Adds the calls with each outcome, the connections and the system calls.
void add_figures(const RunParts& run, std::span<const Story::Call> calls, std::vector<Figure>& figures);
/// Whether the checker is to judge a history of this run.
bool is_history_checked(const RunParts& run);
/// Replaces the world's verdict by that of the run. A run of a seed, with `has_own_choices`, also saves its
/// files for --keep.
void complete_result(const ProgramPlan& plan, const RunSettings& settings, bool has_own_choices,
                     RunResult& result);

/// Lets the run go on after so many violations that would hide others.
void pass_violations(RunParts& run, std::uint32_t count_max);

}  // namespace pawl::sim::external
