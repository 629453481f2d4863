#pragma once
// Scenarios of real programs: a file, the flags, or both.

#include <expected>
#include <filesystem>
#include <string>
#include <vector>

#include "sim/cli/subject.h"
#include "sim/programs/cli/flags.h"

namespace pawl::sim::external {

/// Whether the text of a scenario names a workload, a command or a server.
bool is_external_scenario(const std::string& text);

/// `path` is empty if there is no file. The hosts' directories go below `scratch`.
std::expected<ScenarioFile, std::string> read_external_scenario(const std::string& path, const Flags& flags,
                                                                const std::filesystem::path& scratch);

// Flags and scenario files share these checks. A complaint is empty if the value is good.
std::string topology_complaint(const std::string& name);
std::vector<std::string> split_list(const std::string& list);

}  // namespace pawl::sim::external
