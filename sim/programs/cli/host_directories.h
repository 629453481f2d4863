#pragma once
// Which directories of a networked host are its own, and which real ones stay visible among them.

#include <string>
#include <vector>

#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

/// Adds one of a server block's `directories`. Returns what is wrong with it, or an empty string.
std::string add_directory(const std::string& path, HostSetup& host);

/// The real directories below a mount that these commands or the environment name. They hold the user's
/// programs.
std::vector<std::string> mentioned_real_paths(const HostSet& cluster, const std::string& commands);

}  // namespace pawl::sim::external
