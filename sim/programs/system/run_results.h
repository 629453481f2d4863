#pragma once
// What is taken from the hosts at the end of a run.

#include <span>
#include <string>

#include <vector>
#include "sim/programs/run/phases.h"
#include "sim/run/run.h"

namespace pawl::sim::external {

/// The calls with each outcome, the connections and the system calls.
void add_figures(const ClusterRun& run, std::span<const Story::Call> calls, std::vector<Figure>& figures);
/// Adds what only the hosts know.
void complete_result(const ClusterRun& run, RunResult& result);
/// Saves each host's log, and the directory of each host that has power. Throws filesystem_error.
void keep_files(const ClusterRun& run, const RunSettings& settings);
/// Of the processes of the host with this name, if there is one. Throws CannotSimulate.
void write_core_files(const ClusterRun& run, const std::string& host);

}  // namespace pawl::sim::external
