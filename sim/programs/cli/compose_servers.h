#pragma once
// Makes server blocks of the services of a scenario's Compose files, and gives their hosts what no block can
// say.

#include <vector>

#include "sim/programs/containers/compose_file.h"
#include "sim/programs/plan/cluster.h"

namespace pawl::sim::proto {
class PlainScenario;
}

namespace pawl::sim::external {

/// Puts a block for each service before the scenario's own. A block without a command and an image is merged
/// into that of the service which it names. Returns the services, in the order of their blocks. Throws
/// CannotSimulate.
std::vector<ComposeService> expand_compose(proto::PlainScenario& scenario);

/// The service's hosts are the last of the cluster. Throws CannotSimulate.
void complete_service(const ComposeService& service, const std::vector<ComposeService>& all,
                      Cluster& cluster);

}  // namespace pawl::sim::external
