#include "real/cli/zone_health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "real/cli/health.h"

namespace pawl::real::cli {
namespace {

/// That of group 0's leader, or else of any responding node.
const v1::StatusReply& reference_status(const Survey& survey) {
  const v1::StatusReply* best = &v1::StatusReply::default_instance();
  for (const auto& [id, node] : survey.nodes)
    if (node.responds && (best->members().empty() || id == survey.groups.front().leader)) best = &node.status;
  return *best;
}

std::string why_zone_is_needed(const std::string& name, const v1::StatusReply& status) {
  const auto zone = std::ranges::find(status.zones(), name, &v1::Zone::name);
  if (zone == status.zones().end()) return "placement does not know the zone yet";
  return zone->explanation().empty() ? "other nodes are down or not in sync, or voters are changing"
                                     : zone->explanation();
}

}  // namespace

std::map<std::string, NodeSet> zones_in(const Survey& survey) {
  std::map<std::string, NodeSet> zones;
  for (const v1::Member& member : reference_status(survey).members()) {
    const auto node = survey.nodes.find(member.id());
    if (node == survey.nodes.end()) continue;
    zones[node->second.responds ? node->second.status.zone() : member.zone()].insert(member.id());
  }
  zones.erase("");
  return zones;
}

std::expected<NodeSet, std::string> nodes_in_zone(const Survey& survey, const std::string& zone) {
  const std::map<std::string, NodeSet> zones = zones_in(survey);
  if (const auto found = zones.find(zone); found != zones.end()) return found->second;
  if (zones.empty()) return std::unexpected("no member has a zone; start the nodes with --zone NAME");
  return std::unexpected(fmt::format("no member is in zone {}; the zones are {}", zone,
                                     fmt::join(std::views::keys(zones), ", ")));
}

std::vector<std::string> zone_warnings(const Survey& survey) {
  const std::map<std::string, NodeSet> zones = zones_in(survey);
  if (zones.empty()) return {};
  const v1::StatusReply& status = reference_status(survey);
  std::vector<std::string> warnings;
  for (const auto& [id, node] : survey.nodes)
    if (node.responds && node.status.zone().empty())
      warnings.push_back(fmt::format("node {} has no zone; start it with --zone NAME", id));
  for (const auto& [name, nodes] : zones)
    if (!can_stop(survey, nodes))
      warnings.push_back(fmt::format("zone {} cannot be lost: {}", name, why_zone_is_needed(name, status)));
  return warnings;
}

}  // namespace pawl::real::cli
