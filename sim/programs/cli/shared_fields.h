#pragma once
// The fields of a scenario that mean the same for every kind of program: its machines and its faults.

#include <cstdint>
#include <string>

#include "sim/programs/plan/cluster.h"

namespace pawl::sim::proto {
class PlainScenario;
}

namespace pawl::sim::external {

inline constexpr std::uint32_t kCpusMax = 64;
inline constexpr std::uint32_t kDefaultNodeCount = 3;

/// Empty if there is such a file system.
std::string file_system_complaint(const std::string& name);
/// The cluster must have its hosts or its nodes. Returns what is wrong with the scenario; empty if nothing
/// is.
std::string read_shared_fields(const proto::PlainScenario& scenario, Cluster& cluster);

}  // namespace pawl::sim::external
