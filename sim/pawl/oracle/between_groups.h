#pragma once
// The oracles that look at what is between the groups of a node, where it has several.

#include <cstdint>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/farewell.h"
#include "sim/pawl/oracle/repose.h"
#include "sim/pawl/oracle/routing.h"
#include "sim/pawl/oracle/vigil.h"

namespace pawl::sim {

struct BetweenGroups {
  BetweenGroups(std::uint32_t nodes, const node::Options& options, Findings& findings)
      : routing(options.groups, options.listing_width, findings),
        vigil(nodes, options, findings),
        repose(nodes, options, findings),
        farewell(findings) {}

  Routing routing;
  Vigil vigil;
  Repose repose;
  Farewell farewell;
};

}  // namespace pawl::sim
