#pragma once
// `pawl-sim init`: writes a first scenario for a real server.

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "sim/cli/verb.h"

namespace pawl::sim::external {

/// `command` is what follows `--`, and must outlive the verb. `scratch` makes a directory for simulated
/// disks, and may throw CannotSimulate.
Verb init_verb(const std::vector<std::string>& command, std::function<std::filesystem::path()> scratch);

}  // namespace pawl::sim::external
