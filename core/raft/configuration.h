#pragma once
// Who belongs to a group: voters, and learners, which get the log and have no say. During a change of voters
// both the old and the new ones must agree (joint consensus, Raft thesis 4.3).

#include <string>
#include <vector>

#include "core/base/feature_level.h"
#include "core/base/ids.h"

namespace pawl::raft {

/// Where the members find a node. Raft carries it to all and never looks into it.
struct MemberAddress {
  NodeId node;
  std::string address;
  bool operator==(const MemberAddress&) const = default;
};

struct Configuration {
  /// Voters in ascending order, without repeats.
  std::vector<NodeId> voters;
  /// The voters that are being left; empty unless a joint configuration is in force.
  std::vector<NodeId> outgoing;
  /// In ascending order; none of them is among `voters`.
  std::vector<NodeId> learners{};
  /// Of nodes, ascending: whoever comes with a later folder is found where the one before it was. May lack
  /// some, and decides nothing.
  std::vector<MemberAddress> addresses{};
  /// Where they were made after the members of another log: how far that was known. Like the addresses, Raft
  /// only carries it. A joint configuration that others must follow (Options::ends_changes) has its own index
  /// here, which is then known also when its entry was dropped.
  LogIndex as_of{};
  /// They are told who leads, and keep nothing (standing_by.cc). In ascending order; none of them is among
  /// `voters` or `learners`.
  std::vector<NodeId> bystanders{};
  /// What the leader has decided for other logs. Raft only carries it.
  std::string annex{};
  /// The group's feature level, which never decreases. A leader may propose an operation of a level once
  /// Raft::settled_members() has that level. A change of members must keep it, or it finalizes an upgrade.
  FeatureLevel level = kSupportedLevel;

  bool operator==(const Configuration&) const = default;
  bool is_joint() const { return !outgoing.empty(); }
  /// In either half.
  bool is_voter(NodeId node) const;
  /// Whether it gets the log.
  bool is_member(NodeId node) const;
  /// Not while it still votes in the old half.
  bool is_bystander(NodeId node) const;
  /// Everybody who gets the log, in ascending order.
  std::vector<NodeId> members() const;
};

}  // namespace pawl::raft
