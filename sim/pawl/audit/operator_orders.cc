#include "sim/pawl/audit/operator_orders.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/member_id.h"
#include "core/node/member_order.h"
#include "core/node/placement.h"
#include "sim/pawl/oracle/zone_spread.h"

namespace pawl::sim {
namespace {

struct MemberRole {
  bool votes = false;
  std::string address{};
  bool operator==(const MemberRole&) const = default;
};
/// By node.
using Roster = std::map<NodeId, MemberRole>;

Roster roster_of(const raft::Configuration& members) {
  Roster roster;
  for (const NodeId member : members.members()) roster[node_of(member)].votes = members.is_voter(member);
  for (const raft::MemberAddress& it : members.addresses) roster[it.node].address = it.address;
  return roster;
}

/// The members, and one node that is none.
std::vector<NodeId> nodes_to_name(const raft::Configuration& members) {
  std::vector<NodeId> nodes = node::nodes_of(members);
  nodes.push_back(nodes.back().next());
  return nodes;
}

/// None if the order must be refused.
std::optional<Roster> roster_after(Roster roster, const node::MemberOrder& order, std::uint64_t nodes_max) {
  using enum node::MemberVerb;
  if (roster.contains(order.node) == (order.verb == Add)) return std::nullopt;
  const auto has_address = [&](const auto& it) {
    return it.first != order.node && it.second.address == order.address;
  };
  switch (order.verb) {
    case Add:
    case SetAddress:
      if (order.verb == Add ? roster.size() >= nodes_max : std::ranges::any_of(roster, has_address))
        return std::nullopt;
      roster[order.node].address = order.address;
      break;
    case Promote:
      if (std::exchange(roster[order.node].votes, true)) return std::nullopt;
      break;
    case Replace:
      if (order.successor == order.node || !roster.contains(order.successor)) return std::nullopt;
      roster[order.successor].votes |= roster[order.node].votes;
      [[fallthrough]];
    case Remove: roster.erase(order.node);
  }
  if (std::ranges::none_of(roster, [](const auto& it) { return it.second.votes; })) return std::nullopt;
  return roster;
}

std::string check_order(const raft::Configuration& members, const node::MemberOrder& order,
                        std::uint64_t nodes_max) {
  const auto actual = node::members_after(members, order, nodes_max);
  const std::optional<Roster> expected = roster_after(roster_of(members), order, nodes_max);
  const auto is_right = [&](const raft::Configuration& it) {
    return roster_of(it) == expected && std::ranges::is_sorted(it.voters) &&
           std::ranges::is_sorted(it.learners) && it.voters.size() + it.learners.size() == expected->size() &&
           it.addresses.size() <= expected->size();
  };
  if (actual ? is_right(*actual) : !expected) return {};
  return fmt::format("membership order {} for node {} would have a wrong result",
                     std::to_underlying(order.verb), order.node.value);
}

std::uint64_t spread_of(const std::map<NodeId, std::uint64_t>& counts) {
  const auto [least, most] =
      std::ranges::minmax_element(counts, {}, [](const auto& it) { return it.second; });
  return most->second - least->second;
}

/// A membership with its placement table.
class PlacedCluster {
 public:
  PlacedCluster(raft::Configuration members, std::uint64_t groups, std::uint64_t replicas)
      : members_(std::move(members)), groups_(groups), placement_(members_, groups, replicas) {
    members_.annex = placement_.annex();
  }

  const raft::Configuration& members() const { return members_; }
  PlacedCluster with(raft::Configuration members) const {
    return {std::move(members), groups_, placement_.replicas()};
  }

  /// `is_rebalanced`: the nodes or the replica count have just changed.
  std::string check_table(bool is_rebalanced) const {
    std::map<NodeId, std::uint64_t> held;
    for (const NodeId node : node::nodes_of(members_)) held[node] = 0;
    std::map<NodeId, std::uint64_t> led = held;
    if (placement_.nodes_of(kFirstGroup).size() != held.size()) return "group 0 would not be on all nodes";
    for (GroupId id{1}; id.value < groups_; id = id.next()) {
      const std::vector<NodeId> nodes = placement_.nodes_of(id);
      if (nodes.size() != std::min<std::uint64_t>(placement_.replicas(), held.size()))
        return fmt::format("group {} would have {} replicas", id.value, nodes.size());
      if (!has_right_leader(id)) return fmt::format("group {} would get a wrong leader", id.value);
      if (can_survive_a_zone(zones(), placement_.nodes_of(kFirstGroup), nodes.size()) &&
          !can_survive_a_zone(zones(), nodes, nodes.size()))
        return fmt::format("group {} would need one zone for its majority", id.value);
      for (const NodeId node : nodes) ++held[node];
      if (const NodeId leader = placement_.leader_of(id); leader != kNobody) ++led[node_of(leader)];
    }
    if (!is_rebalanced) return {};
    if (placement_.has_zones()) return check_shares_in_zones(held);
    if (spread_of(held) > 1) return "the replicas would be unbalanced";
    const auto is_usual = [&](NodeId it) { return placement_.priority_of(it) == node::kPriorityUsual; };
    const bool are_equals = members_.learners.empty() && std::ranges::all_of(members_.voters, is_usual);
    return are_equals && spread_of(led) > 1 ? "the leaders would be unbalanced" : "";
  }

  std::string check_orders() const {
    std::string fault;
    const auto note = [&](std::string found) {
      if (fault.empty()) fault = std::move(found);
    };
    const std::vector<NodeId> nodes = nodes_to_name(members_);
    for (std::uint64_t count = node::kReplicasMin - 1; count <= kNodesMax + 1; ++count)
      note(check(node::SetReplicas{count}));
    for (const NodeId node : nodes) {
      for (const std::uint64_t priority : {std::uint64_t{0}, node::kPriorityMax, node::kPriorityMax + 1})
        note(check(node::SetPriority{node, priority}));
      for (const GroupId group : {kFirstGroup, GroupId{groups_ - 1}, GroupId{groups_}})
        for (const NodeId to : nodes) note(check(node::MoveGroup{group, node, to}));
      if (const auto fewer = node::members_after(members_, {.verb = node::MemberVerb::Remove, .node = node}))
        note(with(*fewer).check_table(true));
    }
    return fault;
  }

 private:
  PlacedCluster with_annex(std::string annex) const {
    raft::Configuration members = members_;
    members.annex = std::move(annex);
    return with(std::move(members));
  }

  node::Zones zones() const {
    node::Zones all;
    for (const NodeId node : node::nodes_of(members_)) all[node] = placement_.zone_of(node);
    return all;
  }

  std::string check_shares_in_zones(const std::map<NodeId, std::uint64_t>& held) const {
    std::map<std::string_view, std::map<NodeId, std::uint64_t>> by_zone;
    for (const auto& [node, count] : held) by_zone[placement_.zone_of(node)][node] = count;
    for (const auto& [zone, counts] : by_zone)
      if (spread_of(counts) > 1) return fmt::format("the replicas would be unbalanced in zone {:?}", zone);
    return {};
  }

  /// Whether the move would give a zone more than a minority of the group, and more than any has now.
  bool crowds_a_zone(const node::MoveGroup& order) const {
    const std::string_view zone = placement_.zone_of(order.to);
    if (zone.empty() || zone == placement_.zone_of(order.from) || placement_.has(order.group, order.to))
      return false;
    const std::vector<NodeId> nodes = placement_.nodes_of(order.group);
    std::map<std::string_view, std::uint64_t> counts;
    std::uint64_t allowed = (nodes.size() - 1) / 2;
    for (const NodeId node : nodes)
      if (const std::string_view it = placement_.zone_of(node); !it.empty())
        allowed = std::max(allowed, ++counts[it]);
    return counts[zone] >= allowed;
  }

  bool is_member(NodeId node) const { return std::ranges::binary_search(node::nodes_of(members_), node); }

  bool has_right_leader(GroupId id) const {
    const NodeId leader = placement_.leader_of(id);
    for (const NodeId voter : members_.voters)
      if (placement_.has(id, voter) &&
          (leader == kNobody || placement_.priority_of(voter) > placement_.priority_of(leader)))
        return false;
    return leader == kNobody || (members_.is_voter(leader) && placement_.has(id, leader));
  }

  std::string check(const node::SetReplicas& order) const {
    const auto annex = placement_.annex_after(order);
    const bool is_valid = groups_ > 1 && order.count >= node::kReplicasMin && order.count <= kNodesMax;
    if (annex.has_value() != is_valid)
      return fmt::format("an order for {} replicas is misjudged", order.count);
    if (!annex) return {};
    const PlacedCluster next = with_annex(*annex);
    if (next.placement_.replicas() != order.count) return "a new replica count would be lost";
    return next.check_table(order.count != placement_.replicas());
  }

  std::string check(const node::SetPriority& order) const {
    const auto annex = placement_.annex_after(order);
    if (annex.has_value() != (is_member(order.node) && order.priority <= node::kPriorityMax))
      return fmt::format("an order for priority {} is misjudged", order.priority);
    if (!annex) return {};
    const PlacedCluster next = with_annex(*annex);
    for (const NodeId node : node::nodes_of(members_))
      if (next.placement_.priority_of(node) !=
          (node == order.node ? order.priority : placement_.priority_of(node)))
        return fmt::format("node {} would get a wrong priority", node.value);
    return next.check_table(false);
  }

  std::string check(const node::MoveGroup& order) const {
    const auto annex = placement_.annex_after(order);
    // A move that is already done may be ordered again.
    const bool is_valid = order.group != kFirstGroup && order.group.value < groups_ &&
                          is_member(order.from) && is_member(order.to) &&
                          placement_.has(order.group, order.from) != placement_.has(order.group, order.to) &&
                          !crowds_a_zone(order);
    if (annex.has_value() != is_valid)
      return fmt::format("an order to move group {} is misjudged", order.group.value);
    if (!annex) return {};
    const PlacedCluster next = with_annex(*annex);
    for (GroupId id; id.value < groups_; id = id.next())
      for (const NodeId node : node::nodes_of(members_)) {
        const bool is_named = id == order.group && (node == order.from || node == order.to);
        if (next.placement_.has(id, node) != (is_named ? node == order.to : placement_.has(id, node)))
          return fmt::format("a move of group {} would misplace group {}", order.group.value, id.value);
      }
    return {};
  }

  raft::Configuration members_;
  std::uint64_t groups_;
  node::Placement placement_;
};

std::string check_orders_for(const raft::Configuration& members) {
  using enum node::MemberVerb;
  const std::vector<NodeId> nodes = nodes_to_name(members);
  const std::string taken = members.addresses.empty() ? "free" : members.addresses.front().address;
  for (const NodeId node : nodes) {
    std::vector<node::MemberOrder> orders{{.verb = Add, .node = node, .folder = node, .address = "free"},
                                          {.verb = Remove, .node = node},
                                          {.verb = Promote, .node = node},
                                          {.verb = SetAddress, .node = node, .address = "free"},
                                          {.verb = SetAddress, .node = node, .address = taken}};
    for (const NodeId successor : nodes)
      orders.push_back({.verb = Replace, .node = node, .successor = successor});
    for (const node::MemberOrder& order : orders)
      if (std::string fault = check_order(members, order, kNodesMax); !fault.empty()) return fault;
    if (std::string fault = check_order(members, orders.front(), nodes.size() - 1); !fault.empty())
      return fault;
  }
  return {};
}

/// None if the cluster is full.
std::optional<raft::Configuration> with_a_learner(const raft::Configuration& members) {
  const NodeId node = nodes_to_name(members).back();
  auto grown =
      node::members_after(members, {.node = node, .folder = node, .address = fmt::format("n{}", node.value)});
  return grown ? std::optional(*std::move(grown)) : std::nullopt;
}

}  // namespace

std::string check_member_orders(const raft::Configuration& members) {
  const std::string fault = check_orders_for(members);
  const auto grown = with_a_learner(members);
  return fault.empty() && grown ? check_orders_for(*grown) : fault;
}

std::string check_placement_orders(raft::Configuration members, std::uint64_t groups,
                                   std::uint64_t replicas) {
  PlacedCluster cluster(std::move(members), groups, replicas);
  std::string fault = cluster.check_table(false);
  for (int added = 0; added < 2 && fault.empty(); ++added) {
    auto grown = with_a_learner(cluster.members());
    if (!grown) break;
    fault = cluster.with(*grown).check_table(true);
    const NodeId node = node::nodes_of(*grown).back();
    const auto promoted = node::members_after(*grown, {.verb = node::MemberVerb::Promote, .node = node});
    if (!promoted) return "a new node could not be promoted";
    cluster = cluster.with(*promoted);
    if (fault.empty()) fault = cluster.check_table(true);
  }
  return fault.empty() ? cluster.check_orders() : fault;
}

}  // namespace pawl::sim
