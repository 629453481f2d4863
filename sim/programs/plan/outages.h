#pragma once
// Runs whose only fault is one long outage. The first such seeds give each member each kind of outage in
// turn, and a default campaign ends once they are done. The later ones draw whom they strike, how and for how
// long.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/programs/plan/cluster.h"

namespace pawl::sim::external {

/// An outage begins within this time, and the run goes on for so long after it.
inline constexpr Duration kTimeBeforeOutage = milliseconds(2'500);
inline constexpr Duration kTimeAfterOutage = seconds(3);
/// The number of entries in the table from which a later seed takes its kind of outage.
inline constexpr std::uint64_t kDrawnOutageKindCount = 8;

struct PlannedOutage {
  /// The index of a server.
  std::uint32_t member = 0;
  FaultKind kind = FaultKind::Partition;
  /// It follows the member's name in a summary.
  std::string_view words;

  bool operator==(const PlannedOutage&) const = default;
};

/// They are in the order of their seeds. There are none if the scenario has no long outages.
std::vector<PlannedOutage> planned_outages(const Cluster& cluster);

// Both make the outage the plan's only fault, and return its length.
Duration give_outage(const Cluster& cluster, const PlannedOutage& outage, PlainPlan& plan, Stream& choices);
Duration draw_outage(const Cluster& cluster, std::uint64_t kind_index, PlainPlan& plan, Stream& choices);

/// Gives the faults this time without pauses, or more if an action needs that.
void set_fault_time(const Cluster& cluster, Duration length, PlainPlan& plan);

}  // namespace pawl::sim::external
