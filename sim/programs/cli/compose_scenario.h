#pragma once
// Writes the first scenario for Compose files, from what their services say and do.

#include <filesystem>
#include <string>
#include <vector>

namespace pawl::sim::external {

/// Tries each service whose image is on this machine. Throws CannotSimulate.
std::string scenario_for_compose(const std::vector<std::string>& paths, const std::filesystem::path& scratch);

}  // namespace pawl::sim::external
