#pragma once
// Which nodes hold which group, and which of them should lead it. Group 0 lives on all nodes, and each other
// one on `replicas` of them; the rest stand by (core/raft/standing_by.cc). Of the nodes that hold a group,
// one of the highest priority leads it.
//
// The table stands beside the members of group 0 (raft::Configuration::annex). When nodes have come or gone
// since it was written, everybody makes the same new one of it: even, and with few moves.
//
//   group   1 2 3 4     node 5 comes     1 2 3 4 5
//     1     . x x x                      . . x x x
//     2     x . x x          ->          . . x x x     and so on, until no node holds
//     3     x x . x                      x x . x .     two more than another
//
// Zones come before even shares: no zone gets half of a group's replicas, unless the members leave no choice.

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/node/zones.h"
#include "core/raft/configuration.h"

namespace pawl::node {

/// With fewer, one lost folder would be the end of a group.
inline constexpr std::uint64_t kReplicasMin = 3;
/// Tolerates two failures.
inline constexpr std::uint64_t kLargeClusterReplicas = 5;
/// There is room below and above the usual one.
inline constexpr std::uint64_t kPriorityUsual = 1;
inline constexpr std::uint64_t kPriorityMax = 100;

/// What an operator wants of the placement, by the nodes' own numbers.
struct MoveGroup {
  GroupId group;
  NodeId from;
  NodeId to;
};
struct SetReplicas {
  std::uint64_t count = 0;
};
struct SetPriority {
  NodeId node;
  std::uint64_t priority = 0;
};

class Placement {
 public:
  /// `first` are members of group 0; of a joint configuration the new half counts. `replicas` holds until
  /// somebody has said another number. An annex that cannot be read is as good as none.
  Placement(const raft::Configuration& first, std::uint64_t groups, std::uint64_t replicas);

  std::uint64_t replicas() const { return replicas_; }
  /// Whether the group is to live on the node that `member` is.
  bool has(GroupId group, NodeId member) const;
  /// Those nodes, ascending.
  std::vector<NodeId> nodes_of(GroupId group) const;
  /// The voter that leads it if all are there: nodes of one priority that hold equally many groups lead
  /// equally many, give or take one. kNobody for group 0, which stays with whoever has it unless that one is
  /// outranked, and for one that lives on no voter.
  NodeId leader_of(GroupId group) const;
  /// Of the node that `member` is, 0 to kPriorityMax.
  std::uint64_t priority_of(NodeId member) const;
  /// Those of `members` that none of the others outranks.
  std::vector<NodeId> foremost(std::vector<NodeId> members) const;
  /// Of the node that `member` is; empty if it has none.
  std::string_view zone_of(NodeId member) const;
  bool has_zones() const;
  /// Whether the zone of `member` already has as many of a group's `voters` as it may.
  bool is_zone_full(std::span<const NodeId> voters, NodeId member) const;

  /// For Configuration::annex. Empty as long as all groups are on all nodes and nobody has said anything.
  std::string annex() const;
  /// Makes annex() record the replica count even while every group is on every node.
  void pin_replicas() { is_said_ = true; }
  /// The annex that says what is ordered. Errors are for people, with what to do.
  std::expected<std::string, std::string> annex_after(const MoveGroup& order) const;
  std::expected<std::string, std::string> annex_after(const SetReplicas& order) const;
  std::expected<std::string, std::string> annex_after(const SetPriority& order) const;
  /// The annex after these members have changed their zones.
  std::string annex_after(const Zones& changes) const;

 private:
  /// A bit for each of members_.
  using Seats = std::uint16_t;

  void take_over(const std::string& annex, std::uint64_t groups);
  void fill();
  void even_out();
  void even_out_within_zone_limit();
  std::uint64_t wanted_replicas() const;
  void find_zone_limit();
  /// The seats that would give their zone more than zone_limit_ of these, if they are or were among them.
  Seats over_zone_limit(Seats seats) const;
  void choose_leaders(const raft::Configuration& first);
  bool pass_a_lead_on(std::size_t from, const std::vector<Seats>& able, std::vector<std::uint64_t>& leads);
  Seats foremost(Seats seats) const;
  std::vector<std::uint64_t> count_held() const;
  Seats seat_of(NodeId node) const;
  std::unexpected<std::string> no_member(NodeId node) const;

  std::uint64_t replicas_;
  bool is_said_ = false;
  /// The members that stay, by their nodes.
  std::vector<NodeId> members_;
  /// Of each of them.
  std::vector<std::uint64_t> priorities_;
  std::vector<std::string> zones_;
  /// The seats of each zone.
  std::vector<Seats> zone_seats_;
  /// The most replicas of one group that a zone may have.
  std::uint64_t zone_limit_ = 1;
  /// By group.
  std::vector<Seats> seats_;
  /// By group: a place in members_; behind the last: nobody.
  std::vector<std::uint8_t> leaders_;
};

}  // namespace pawl::node
