#pragma once
// A zone is a set of nodes that can fail together. Each node announces its own, and the leader of group 0
// records them in the placement table (placement.h).

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"

namespace pawl::node {

class Placement;

/// As for the value of a Kubernetes label.
inline constexpr std::size_t kZoneBytesMax = 63;

/// The empty name stands for no zone.
inline bool is_valid_zone(std::string_view name) {
  const auto is_allowed = [](char it) {
    return (it >= 'a' && it <= 'z') || (it >= 'A' && it <= 'Z') || (it >= '0' && it <= '9') || it == '.' ||
           it == '_' || it == '-';
  };
  return name.size() <= kZoneBytesMax && std::ranges::all_of(name, is_allowed);
}

/// By node.
using Zones = std::map<NodeId, std::string>;

/// Why some group would have no majority without a zone.
enum class ZoneRisk : std::uint8_t {
  None,
  Members,   ///< The zone has too many of the voters of group 0, which are all members.
  Replicas,  ///< The members allow no better placement with this replica count.
  Moving,    ///< The placement is good, but some groups have not reached it.
};

struct ZoneReport {
  std::string name;
  std::vector<NodeId> nodes{};
  ZoneRisk risk = ZoneRisk::None;
  /// Those that would have no majority.
  std::uint64_t groups_at_risk = 0;
  /// The cause and its remedy; empty without a risk.
  std::string explanation{};
};

/// One report for each zone, by name. `voters` has the nodes that vote in each group.
std::vector<ZoneReport> report_zones(const Placement& placement, std::span<const std::vector<NodeId>> voters);

/// For metrics and JSON.
constexpr std::string_view name_of(ZoneRisk risk) {
  switch (risk) {
    case ZoneRisk::Members: return "members";
    case ZoneRisk::Replicas: return "replicas";
    case ZoneRisk::Moving: return "moving";
    case ZoneRisk::None: break;
  }
  return "";
}

}  // namespace pawl::node
