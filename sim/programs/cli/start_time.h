#pragma once
// The date at which a scenario's clocks start. It depends only on the scenario and its files, so a run
// replays on any later day.

#include <cstdint>
#include <string>

#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

/// In Unix seconds: the usual start, or shortly after the newest image or certificate was made. The
/// certificates are those among the hosts' files, and those at absolute paths that `commands` or these files
/// name.
std::int64_t default_start_time(const HostSet& cluster, const std::string& commands);

}  // namespace pawl::sim::external
