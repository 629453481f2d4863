#pragma once
// Judges the placement of replicas in a cluster whose nodes have zones.

#include <cstdint>
#include <string>
#include <vector>

#include "core/node/node.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

/// Whether `count` of the candidates can be chosen so that they keep a majority without any one zone. A node
/// without a zone fails alone.
bool can_survive_a_zone(const node::Zones& zones, const std::vector<NodeId>& candidates, std::uint64_t count);

class ZoneSpread {
 public:
  ZoneSpread(const Plan& plan, Findings& findings);

  void asked() { asked_at_ = findings_->now(); }
  /// A leader that knows the zones never changes to voters that need one zone, if it has a choice.
  void stepped(NodeId id, const node::Node& node);
  /// After a long idle period, the zones are on record and no group needs one of them.
  void judge() const;

 private:
  struct GroupSeen {
    bool leads = false;
    std::vector<NodeId> voters{};
  };
  struct NodeSeen {
    /// The settled members of group 0.
    raft::Configuration first{};
    bool knows_zones = false;
    std::vector<GroupSeen> groups{};
  };

  bool knows_zones(const node::Placement& placement) const;
  void check_voters(GroupId group, const std::vector<NodeId>& voters, const raft::Configuration& first,
                    const char* when) const;

  Findings* findings_;
  node::Zones zones_;
  Duration idle_time_;
  SimTime asked_at_;
  std::vector<NodeSeen> nodes_;
};

}  // namespace pawl::sim
