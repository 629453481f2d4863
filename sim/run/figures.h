#pragma once
// The figures that every run has, whatever its system.

#include <vector>

#include "sim/system/system.h"
#include "sim/world/host_counts.h"
#include "sim/world/links.h"

namespace pawl::sim {

inline std::vector<Figure> figures_of(const NetworkCounts& network, const HostCounts& hosts) {
  return {{"messages", network.sent},
          {"delivered", network.delivered},
          {"lost", network.lost},
          {"repeated", network.repeated},
          {"late", network.straggled},
          {"cut", network.cut},
          {"held", network.held},
          {"as bytes", network.round_trips},
          {"hang-ups", network.hang_ups},
          {"steps", hosts.steps},
          {"starts", hosts.starts},
          {"crashes", hosts.crashes},
          {"crashes between effects", hosts.deaths_between_effects},
          {"writes lost", hosts.lost_writes}};
}

}  // namespace pawl::sim
