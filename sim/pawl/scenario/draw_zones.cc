#include "sim/pawl/scenario/draw_zones.h"

#include <algorithm>
#include <array>
#include <utility>

namespace pawl::sim {
namespace {

constexpr std::array kZoneNames{"east", "west", "north", "south", ""};

/// The power of a zone fails, or its links do.
FaultPlan draw_zone_outage(FaultKind kind, const Plan& plan, Stream& choices) {
  FaultPlan fault{.kind = kind, .every_ms = {100, 1'800}, .lasts_ms = {200, 1'500}};
  for (const FaultPlan& other : plan.faults)
    if (other.kind == kind) fault.place = std::max(fault.place, other.place + 1);
  const NodeId struck{1 + choices.choose("zone.struck", plan.hosts)};
  for (const auto& [node, zone] : plan.zones)
    if (node == struck || (!zone.empty() && zone == plan.zones.at(struck)))
      fault.hosts.push_back(static_cast<std::uint32_t>(node.value));
  return fault;
}

}  // namespace

void draw_zones(Stream& choices, Plan& plan) {
  const bool is_irregular = choices.chance("zones.irregular", 400'000);
  for (std::uint64_t host = 0; host < plan.hosts; ++host)
    plan.zones[NodeId{host + 1}] =
        kZoneNames[is_irregular ? choices.choose("zone", kZoneNames.size()) : host % 3];
  for (const FaultKind kind : {FaultKind::CrashAll, FaultKind::Partition})
    if (choices.chance("zone.fails", 600'000)) plan.faults.push_back(draw_zone_outage(kind, plan, choices));
}

}  // namespace pawl::sim
