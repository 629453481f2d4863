#include "core/node/zones.h"

#include <utility>

#include "core/base/plural.h"
#include "core/node/placement.h"

namespace pawl::node {
namespace {

std::size_t count_in_zone(const ZoneReport& zone, const std::vector<NodeId>& voters) {
  return static_cast<std::size_t>(
      std::ranges::count_if(voters, [&](NodeId it) { return std::ranges::binary_search(zone.nodes, it); }));
}

bool needs_zone(const ZoneReport& zone, const std::vector<NodeId>& voters) {
  return !voters.empty() && 2 * count_in_zone(zone, voters) >= voters.size();
}

std::string explain_risk(const ZoneReport& zone, const std::vector<NodeId>& first_group,
                         std::uint64_t replicas) {
  const std::string groups = quantity(zone.groups_at_risk, "group");
  switch (zone.risk) {
    case ZoneRisk::Members:
      return "it has " + std::to_string(count_in_zone(zone, first_group)) + " of the " +
             quantity(first_group.size(), "voter") +
             " of group 0; use at least three zones, each with fewer than half of the nodes";
    case ZoneRisk::Replicas:
      return "it has at least half of the voters of " + groups + ", because " + std::to_string(replicas) +
             " replicas cannot be spread better over these zones; choose an odd count with `pawl group "
             "replicas`, or add a zone";
    case ZoneRisk::Moving:
      return "it has at least half of the voters of " + groups + " until they have moved";
    case ZoneRisk::None: break;
  }
  return {};
}

ZoneRisk risk_for_group(const ZoneReport& zone, const Placement& placement, GroupId group) {
  if (group == kFirstGroup) return ZoneRisk::Members;
  return needs_zone(zone, placement.nodes_of(group)) ? ZoneRisk::Replicas : ZoneRisk::Moving;
}

}  // namespace

std::vector<ZoneReport> report_zones(const Placement& placement,
                                     std::span<const std::vector<NodeId>> voters) {
  std::map<std::string_view, std::vector<NodeId>> nodes_by_zone;
  for (const NodeId node : placement.nodes_of(kFirstGroup))
    if (const std::string_view zone = placement.zone_of(node); !zone.empty())
      nodes_by_zone[zone].push_back(node);
  std::vector<ZoneReport> reports;
  for (auto& [name, nodes] : nodes_by_zone) {
    ZoneReport& zone = reports.emplace_back(ZoneReport{std::string(name), std::move(nodes)});
    for (GroupId group; group.value < voters.size(); group = group.next()) {
      if (!needs_zone(zone, voters[group.value])) continue;
      // The most lasting cause comes first in the enumeration.
      const ZoneRisk risk = risk_for_group(zone, placement, group);
      zone.risk = zone.groups_at_risk++ == 0 ? risk : std::min(zone.risk, risk);
    }
    zone.explanation = explain_risk(zone, voters.front(), placement.replicas());
  }
  return reports;
}

}  // namespace pawl::node
