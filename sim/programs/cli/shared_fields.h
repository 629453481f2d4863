#pragma once
// The fields of a scenario that mean the same for every kind of program: its machines and its faults.

#include <cstdint>
#include <expected>
#include <string>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/programs/plan/cluster.h"

namespace pawl::sim::proto {
class PlainScenario;
}

namespace pawl::sim::external {

inline constexpr std::uint32_t kCpusMax = 64;
inline constexpr std::uint32_t kDefaultNodeCount = 3;

// The readers of a scenario throw CannotSimulate through these, and read_external_scenario() catches it.
inline void require_no_complaint(const std::string& complaint) {
  if (!complaint.empty()) throw CannotSimulate(complaint);
}

template <class Value>
Value require_valid(std::expected<Value, std::string> read) {
  if (!read) throw CannotSimulate(read.error());
  return *std::move(read);
}

/// Empty if there is such a file system.
std::string file_system_complaint(const std::string& name);
/// The cluster must have its hosts or its nodes. Throws CannotSimulate if the scenario is wrong.
void read_shared_fields(const proto::PlainScenario& scenario, Cluster& cluster);

}  // namespace pawl::sim::external
