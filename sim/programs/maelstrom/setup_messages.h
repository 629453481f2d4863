#pragma once
// The first messages of a node: its name, and the neighbours that the broadcast workload suggests.

#include <array>
#include <string_view>

#include "sim/programs/workloads/message.h"

namespace pawl::sim::external {

/// The client that sends them. Those of the workload count from c0.
inline constexpr std::string_view kSetupClient = "c9999";

/// The first is the default.
inline constexpr std::array<std::string_view, 7> kTopologies{"grid",  "line",  "total", "tree",
                                                             "tree2", "tree3", "tree4"};

Message init_message(std::uint32_t node, std::uint32_t node_count);
Message topology_message(std::string_view topology, std::uint32_t node, std::uint32_t node_count);

}  // namespace pawl::sim::external
