#pragma once
// The names and addresses under which the hosts know each other.

#include <map>
#include <string>
#include <vector>

#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

const std::string& own_name(const HostSetup& host);

/// Returns HostSet::redirects, and another address for each host whose usual one is a fixed address of a
/// service.
std::vector<Redirect> redirects_of(const HostSet& cluster);

/// The files of /etc that say how names are resolved, by their names.
std::map<std::string, std::string> resolver_files_of(const HostSet& cluster, const HostSetup& host);

}  // namespace pawl::sim::external
