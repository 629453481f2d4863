#include "sim/pawl/site/level_oracle.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/member_id.h"

namespace pawl::sim {

void LevelOracle::observe(const SiteFolder& folder) {
  if (folder.known && folder.known->level > kOldestLevel)
    raised_.emplace(folder.known->self.node, folder.known->self.number);
}

std::string LevelOracle::check(const Machine& machine) {
  const identity::KnownCluster& known = machine.membership()->known();
  for (GroupId id; id.value < machine.node()->group_count(); id = id.next()) {
    const raft::Raft& raft = machine.node()->group(id).raft();
    const FeatureLevel level = raft.members().level;
    if (level > std::min(known.level, machine.version()))
      return fmt::format("node {} stores level {} of group {} where an old version can read it",
                         known.self.node.value, level, id.value);
    if (level > kOldestLevel && id != kFirstGroup && !committed_at_.contains(kFirstGroup))
      return fmt::format("group {} reached level {} before group 0", id.value, level);
    if (raft.settled_members().members.level > kOldestLevel) {
      committed_at_.try_emplace(id, raft.status().commit);
    } else if (committed_at_.contains(id) && raft.status().commit >= committed_at_.at(id)) {
      return fmt::format("the level of group {} decreased on node {}", id.value, known.self.node.value);
    }
  }
  if (machine.node()->highest_level() == kOldestLevel || std::exchange(is_logged_, true)) return {};
  return check_confirmations(machine);
}

std::string LevelOracle::check_confirmations(const Machine& leader) const {
  for (const NodeId member : leader.node()->group(kFirstGroup).raft().members().members()) {
    const auto is_its = [&](const auto& it) {
      return leader.membership()->member_of({it.first, it.second}) == member;
    };
    if (member != leader.membership()->own_member() && std::ranges::none_of(raised_, is_its))
      return fmt::format("the new level was logged while node {} could still roll back",
                         node_of(member).value);
  }
  return {};
}

}  // namespace pawl::sim
