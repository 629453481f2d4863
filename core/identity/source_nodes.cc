#include "core/identity/source_nodes.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/node/placement.h"
#include "core/raft/quorum.h"

namespace pawl::identity {

void SourceNodes::greeted(Connection connection, const wire::Greeting& greeting, Address place) {
  // A node with a new data directory has no vote.
  if (!greeting.was_member || !greeting.members) {
    callers_.insert_or_assign(connection, Caller{kNobody, std::move(place), {}});
    return;
  }
  callers_.insert_or_assign(
      connection, Caller{greeting.birth.from.node, std::move(place), *greeting.members, greeting.groups});
}

std::vector<NodeId> SourceNodes::nodes_at(const AddressBook& addresses) const {
  std::vector<NodeId> nodes;
  for (const auto& [connection, caller] : callers_)
    if (caller.node != kNobody &&
        std::ranges::any_of(addresses, [&](const auto& it) { return it.second == caller.place; }))
      nodes.push_back(caller.node);
  std::ranges::sort(nodes);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  return nodes;
}

bool SourceNodes::hold_a_quorum(const AddressBook& addresses) const {
  const std::vector<NodeId> nodes = nodes_at(addresses);
  const auto is_there = [&](NodeId member) { return std::ranges::binary_search(nodes, node_of(member)); };
  const Caller* newest = nullptr;
  for (const auto& [connection, caller] : callers_)
    if (is_there(caller.node) && (newest == nullptr || caller.members.since > newest->members.since))
      newest = &caller;
  if (newest == nullptr) return false;
  const raft::Configuration& first = newest->members.members;
  const auto vote = [&](NodeId it) { return is_there(it) ? raft::Ballot::Granted : raft::Ballot::Missing; };
  if (raft::vote_result(first, vote) == raft::VoteResult::Won) return true;
  // Without a table, every group is on every node.
  if (first.annex.empty()) return false;
  const node::Placement placement(first, newest->groups, node::kReplicasMin);
  for (GroupId group{1}; group.value < newest->groups; group = group.next()) {
    std::vector<NodeId> voters = first.voters;
    std::erase_if(voters, [&](NodeId it) { return !placement.has(group, it); });
    if (2 * std::ranges::count_if(voters, is_there) <= std::ssize(voters)) continue;
    PAWL_SOMETIMES("identity.source-holds-a-quorum-of-a-later-group");
    return true;
  }
  return false;
}

}  // namespace pawl::identity
