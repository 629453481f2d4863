#pragma once
// Checks the blocks of a scenario with real servers, and reads the files that they name.

#include <filesystem>
#include <string>

#include "sim/programs/cli/shared_fields.h"

namespace pawl::sim::external {

/// Makes the paths of `files` absolute, so that the scenario can be saved elsewhere.
void resolve_files(proto::PlainScenario& scenario, const std::filesystem::path& directory);
struct DirectoryMove {
  std::filesystem::path from;
  std::filesystem::path to;
};
/// Makes the relative names of `files` right for a scenario in another directory. Both are absolute.
void move_files(proto::PlainScenario& scenario, const DirectoryMove& move);

/// Leaves out Cluster::keep and what read_shared_fields() reads. For a scenario with images, the process
/// enters a user namespace, so no other thread may run. Throws CannotSimulate if the scenario is wrong.
Cluster cluster_of(const proto::PlainScenario& scenario, const std::filesystem::path& scratch);

}  // namespace pawl::sim::external
