#include "core/node/member_order.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"

namespace pawl::node {
namespace {

using Result = std::expected<raft::Configuration, std::string>;

std::unexpected<std::string> no_order(std::string why) { return std::unexpected(std::move(why)); }

std::string node_text(NodeId node) { return "node " + std::to_string(node.value); }

/// The member of `members` that is the node; kNobody if none is.
NodeId member_of(const std::vector<NodeId>& members, NodeId node) {
  const auto found = std::ranges::find(members, node, node_of);
  return found == members.end() ? kNobody : *found;
}

void insert_member(std::vector<NodeId>& members, NodeId member) {
  members.insert(std::ranges::lower_bound(members, member), member);
}

void set_address(raft::Configuration& members, NodeId node, const std::string& address) {
  const auto place = std::ranges::lower_bound(members.addresses, node, {}, &raft::MemberAddress::node);
  if (place != members.addresses.end() && place->node == node) {
    place->address = address;
  } else {
    members.addresses.insert(place, {.node = node, .address = address});
  }
}

Result no_member(const raft::Configuration& now, NodeId node) {
  std::string all;
  for (const NodeId member : nodes_of(now)) all += (all.empty() ? "" : ", ") + std::to_string(member.value);
  return no_order(node_text(node) + " is not a member; the members are " + all);
}

Result with_new(raft::Configuration members, const MemberOrder& order, std::uint64_t nodes_max) {
  if (nodes_of(members).size() >= nodes_max) {
    PAWL_SOMETIMES("node.cluster-has-no-room-for-a-member");
    return no_order("a cluster has at most " + std::to_string(nodes_max) + " members: remove one first");
  }
  insert_member(members.learners, order.folder);
  set_address(members, order.node, order.address);
  return members;
}

Result without(raft::Configuration members, NodeId node) {
  const auto is_it = [&](NodeId member) { return node_of(member) == node; };
  std::erase_if(members.voters, is_it);
  std::erase_if(members.learners, is_it);
  std::erase_if(members.addresses, [&](const raft::MemberAddress& it) { return it.node == node; });
  if (members.voters.empty())
    return no_order(node_text(node) + " is the last voter: replace it with another node, or stop it");
  return members;
}

Result with_vote(raft::Configuration members, NodeId node) {
  const NodeId learner = member_of(members.learners, node);
  if (learner == kNobody) return no_order(node_text(node) + " is already a voter");
  std::erase(members.learners, learner);
  insert_member(members.voters, learner);
  return members;
}

Result with_successor(raft::Configuration members, const MemberOrder& order) {
  if (order.node == order.successor) return no_order("a node cannot replace itself");
  const bool is_there = member_of(members.voters, order.successor) != kNobody;
  if (!is_there && member_of(members.learners, order.successor) == kNobody)
    return no_order(node_text(order.successor) + " is not a member yet: add it first");
  const bool needs_vote = !is_there && member_of(members.voters, order.node) != kNobody;
  if (!needs_vote) return without(std::move(members), order.node);
  Result promoted = with_vote(std::move(members), order.successor);
  if (!promoted) return promoted;
  return without(*std::move(promoted), order.node);
}

Result with_address(raft::Configuration members, const MemberOrder& order) {
  for (const raft::MemberAddress& it : members.addresses)
    if (it.address == order.address && it.node != order.node)
      return no_order(order.address + " is the address of " + node_text(it.node));
  set_address(members, order.node, order.address);
  return members;
}

}  // namespace

std::vector<NodeId> nodes_of(const raft::Configuration& members) {
  std::vector<NodeId> nodes;
  for (const NodeId member : members.members()) nodes.push_back(node_of(member));
  std::ranges::sort(nodes);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  return nodes;
}

Result members_after(const raft::Configuration& now, const MemberOrder& order, std::uint64_t nodes_max) {
  const std::vector<NodeId> nodes = nodes_of(now);
  const bool is_member = std::ranges::binary_search(nodes, order.node);
  if (order.verb == MemberVerb::Add && is_member)
    return no_order(node_text(order.node) + " is already a member");
  if (order.verb != MemberVerb::Add && !is_member) return no_member(now, order.node);
  switch (order.verb) {
    case MemberVerb::Add: return with_new(now, order, nodes_max);
    case MemberVerb::Remove: return without(now, order.node);
    case MemberVerb::Promote: return with_vote(now, order.node);
    case MemberVerb::Replace: return with_successor(now, order);
    case MemberVerb::SetAddress: return with_address(now, order);
  }
  return no_order("unknown membership change");
}

}  // namespace pawl::node
