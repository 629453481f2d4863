#include "sim/pawl/oracle/zone_spread.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "sim/pawl/oracle/repose.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

bool can_survive_a_zone(const node::Zones& zones, const std::vector<NodeId>& candidates,
                        std::uint64_t count) {
  const std::uint64_t minority = (count - 1) / 2;
  std::map<std::string, std::uint64_t> taken;
  std::uint64_t chosen = 0;
  for (const NodeId member : candidates) {
    const std::string& zone = zones.at(node_of(member));
    if ((zone.empty() ? 1 : ++taken[zone]) <= minority) ++chosen;
  }
  return chosen >= count;
}

ZoneSpread::ZoneSpread(const Plan& plan, Findings& findings)
    : findings_(&findings),
      zones_(plan.zones),
      idle_time_(time_to_repose(plan.options)),
      nodes_(plan.hosts, NodeSeen{.groups = std::vector<GroupSeen>(plan.options.groups)}) {}

bool ZoneSpread::knows_zones(const node::Placement& placement) const {
  return std::ranges::all_of(placement.nodes_of(kFirstGroup),
                             [&](NodeId it) { return placement.zone_of(it) == zones_.at(it); });
}

void ZoneSpread::check_voters(GroupId group, const std::vector<NodeId>& voters,
                              const raft::Configuration& first, const char* when) const {
  const bool has_choice = can_survive_a_zone(zones_, first.voters, voters.size());
  PAWL_SOMETIMES("zones.voters-can-be-spread", has_choice);
  if (has_choice && !can_survive_a_zone(zones_, voters, voters.size()))
    findings_->violated(
        oracle::kZones,
        fmt::format("group {} needs one zone for its majority {}, although other members could "
                    "vote instead",
                    group.value, when));
}

void ZoneSpread::stepped(NodeId id, const node::Node& node) {
  NodeSeen& seen = nodes_[id.value - 1];
  const raft::Configuration& first = node.group(kFirstGroup).raft().settled_members().members;
  const node::Placement& placement = node.placement();
  // The leader may have decided before group 0 changed in this step.
  const bool is_steady = seen.first == first;
  if (!is_steady) seen.first = first;
  seen.knows_zones = knows_zones(placement);
  for (GroupId group{1}; group.value < seen.groups.size(); group = group.next()) {
    const raft::Raft& raft = node.group(group).raft();
    GroupSeen& before = seen.groups[group.value];
    const bool has_led = std::exchange(before.leads, raft.is_leader());
    if (before.voters == raft.members().voters) continue;
    before.voters = raft.members().voters;
    if (has_led && before.leads && is_steady && seen.knows_zones &&
        before.voters.size() == std::min(placement.replicas(), placement.nodes_of(kFirstGroup).size()))
      check_voters(group, before.voters, first, "after a change of its voters");
  }
}

void ZoneSpread::judge() const {
  const NodeSeen& seen = nodes_.front();
  if (findings_->now() < asked_at_ + idle_time_) return;
  if (!seen.knows_zones)
    return findings_->violated(oracle::kZones, "the nodes' zones are not on record at the end of the run");
  for (GroupId group{1}; group.value < seen.groups.size(); group = group.next())
    check_voters(group, seen.groups[group.value].voters, seen.first, "at the end of the run");
}

}  // namespace pawl::sim
