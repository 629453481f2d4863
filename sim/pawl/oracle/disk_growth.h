#pragma once
// Checks that a leader accepts no new value while the data of all groups on its node fills the disk quota.
// StoreOracle checks that nothing else is refused.

#include <cstdint>
#include <map>
#include <vector>

#include "core/node/node.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class DiskGrowth {
 public:
  DiskGrowth(std::uint32_t nodes, std::uint64_t quota_bytes, Findings& findings)
      : findings_(&findings), quota_bytes_(quota_bytes), data_bytes_(nodes + 1) {}

  void booted(NodeId id, const node::Node& node);
  /// `write` is that of the step; null if there is none.
  void stepped(NodeId id, const node::Node& node, const node::NodeWrite* write);

 private:
  Findings* findings_;
  std::uint64_t quota_bytes_;
  /// By node and group, after the node's latest step.
  std::vector<std::vector<std::uint64_t>> data_bytes_;
  struct State {
    LogIndex applied;
    bool is_applying = false;
    machine::StateMachine machine;
  };
  std::map<std::pair<NodeId, GroupId>, State> states_;
};

}  // namespace pawl::sim
