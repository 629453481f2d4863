#pragma once
// Assertions that must hold in some run of a campaign.

#include "sim/oracle/floors.h"

namespace pawl::sim {

/// As success_count(): a run may never reach the assertion, but a campaign that declares it must.
Floor goal_count(std::string_view message, std::uint64_t hits);

}  // namespace pawl::sim
