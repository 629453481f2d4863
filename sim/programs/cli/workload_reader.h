#pragma once
// Reads a driver block that names a workload and a client.

#include <string>
#include <vector>

#include "sim/programs/plan/cluster.h"

namespace pawl::sim::proto {
class Driver;
}

namespace pawl::sim::external {

/// A workload has so many clients unless its block says otherwise, and one more for each replica.
inline constexpr std::uint32_t kUsualClientCount = 3;

struct WorkloadBlock {
  /// Without its drivers' numbers.
  DriverWorkload workload;
  /// As Cluster::model.
  std::string model;
  /// What the drivers' hosts run, and the files that it needs beyond those of the block.
  std::string command;
  std::vector<CopiedFile> files;
};

/// Whether the block has any field that belongs to a workload.
bool has_workload_fields(const proto::Driver& driver);
/// `first_servers` are the hosts of the first server block. Throws CannotSimulate if the block is wrong.
WorkloadBlock read_workload_block(const proto::Driver& driver, const std::vector<std::string>& first_servers);

}  // namespace pawl::sim::external
