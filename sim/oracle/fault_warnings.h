#pragma once
// Counts from which a campaign's summary tells that its faults tested little: there were none, or so many
// that the service was hardly ever available. They travel as floors that promise nothing, so shards add them
// up.

#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/oracle/floors.h"

namespace pawl::sim {

struct FaultTime {
  /// The scenario has any faults, even if this run drew none.
  bool has_faults = false;
  Duration length{};
  /// The part of it in which clients waited for the service.
  Duration unavailable{};
};

std::vector<Floor> fault_counts(const FaultTime& time);
/// For the totals of a campaign.
std::vector<std::string> campaign_warnings(const std::vector<Floor>& totals);

}  // namespace pawl::sim
