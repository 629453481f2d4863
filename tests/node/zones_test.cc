// Placement with zones, for every way of putting up to seven nodes into four zones.

#include "core/node/zones.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/node/placement.h"

namespace pawl::node {
namespace {

constexpr std::uint64_t kZonedGroups = 12;

/// Each letter of `layout` is the zone of one node; a dash is none.
raft::Configuration members_in_zones(std::string_view layout, std::uint64_t replicas) {
  raft::Configuration members;
  Zones zones;
  for (const char zone : layout) {
    members.voters.push_back({members.voters.size() + 1});
    zones[members.voters.back()] = zone == '-' ? "" : std::string(1, zone);
  }
  members.annex = Placement(members, kZonedGroups, replicas).annex_after(zones);
  return members;
}

std::uint64_t most_in_one_zone(const Placement& placement, const std::vector<NodeId>& nodes) {
  std::map<std::string_view, std::uint64_t> counts;
  std::uint64_t most = 1;
  for (const NodeId node : nodes)
    if (const std::string_view zone = placement.zone_of(node); !zone.empty())
      most = std::max(most, ++counts[zone]);
  return most;
}

/// By trying every subset.
std::uint64_t best_spread(const Placement& placement, std::size_t count) {
  const std::vector<NodeId> all = placement.nodes_of(kFirstGroup);
  std::uint64_t best = count;
  for (std::uint32_t subset = 0; subset < 1U << all.size(); ++subset) {
    std::vector<NodeId> nodes;
    for (std::size_t at = 0; at < all.size(); ++at)
      if ((subset >> at & 1U) != 0) nodes.push_back(all[at]);
    if (nodes.size() == count) best = std::min(best, most_in_one_zone(placement, nodes));
  }
  return best;
}

void expect_spread(const raft::Configuration& members, std::uint64_t replicas) {
  const Placement placement(members, kZonedGroups, replicas);
  const std::size_t count = std::min<std::size_t>(replicas, members.voters.size());
  const std::uint64_t allowed = std::max((count - 1) / 2, best_spread(placement, count));
  for (GroupId id{1}; id.value < kZonedGroups; id = id.next()) {
    ASSERT_EQ(placement.nodes_of(id).size(), count);
    ASSERT_LE(most_in_one_zone(placement, placement.nodes_of(id)), allowed);
  }
  raft::Configuration written = members;
  written.annex = placement.annex();
  EXPECT_EQ(Placement(written, kZonedGroups, replicas).annex(), written.annex);
}

TEST(Zones, NoZoneGetsHalfOfAGroupUnlessItMust) {
  std::vector<std::string> layouts{"a"};
  for (std::size_t at = 0; at < layouts.size(); ++at)
    for (const char zone : std::string_view("abc-"))
      if (layouts[at].size() < 7 && (layouts[at].size() < 4 || zone >= layouts[at].back()))
        layouts.push_back(layouts[at] + zone);
  for (const std::string& layout : layouts) {
    for (const std::uint64_t replicas : {3U, 4U, 5U}) {
      SCOPED_TRACE(layout + " " + std::to_string(replicas));
      raft::Configuration members = members_in_zones(layout, replicas);
      expect_spread(members, replicas);
      members.voters.push_back({9});
      members.voters.erase(members.voters.begin());
      expect_spread(members, replicas);
    }
  }
}

TEST(Zones, ReportsNameTheCause) {
  struct Case {
    const char* layout;
    std::uint64_t replicas;
    bool has_moved;
    ZoneRisk risk;
  };
  for (const Case& it :
       {Case{"aabbcc", 3, true, ZoneRisk::None}, Case{"aabbcc", 5, true, ZoneRisk::None},
        Case{"aaabbc", 3, true, ZoneRisk::Members}, Case{"aabbcc", 4, true, ZoneRisk::Replicas},
        Case{"aabbcc", 3, false, ZoneRisk::Moving}, Case{"a--", 3, true, ZoneRisk::None}}) {
    SCOPED_TRACE(std::string(it.layout) + " " + std::to_string(it.replicas));
    const Placement placement(members_in_zones(it.layout, it.replicas), kZonedGroups, it.replicas);
    std::vector<std::vector<NodeId>> voters;
    for (GroupId id; id.value < kZonedGroups; id = id.next()) voters.push_back(placement.nodes_of(id));
    if (!it.has_moved) voters.back() = {{1}, {2}, {3}};
    const ZoneReport first = report_zones(placement, voters).front();
    EXPECT_EQ(first.name, "a");
    EXPECT_EQ(first.risk, it.risk);
    EXPECT_EQ(first.groups_at_risk == 0, it.risk == ZoneRisk::None);
    EXPECT_EQ(first.explanation.empty(), it.risk == ZoneRisk::None);
  }
}

TEST(Zones, AnAnnexWithDamagedZonesCountsAsNone) {
  const raft::Configuration whole = members_in_zones("abca", 3);
  for (const std::string& annex : {whole.annex.substr(0, whole.annex.size() - 1), whole.annex + "a",
                                   whole.annex.substr(0, whole.annex.size() - 1) + '"'}) {
    raft::Configuration members = whole;
    members.annex = annex;
    EXPECT_FALSE(Placement(members, kZonedGroups, 3).has_zones());
  }
}

}  // namespace
}  // namespace pawl::node
