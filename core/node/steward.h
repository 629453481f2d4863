#pragma once
// What the other groups are to be, by what the first one says. Operators and readmission change the members
// of group 0 only. The leader of each other group takes that one the same way, by entries of its own log; and
// leaderships are shared out by a rule that all nodes know. So no node keeps a plan, and who is cut off in
// the middle is followed by the next leader.
//
// Group 0 stays in a joint configuration until the others have followed: a node that is removed ends when
// that is over, and no group may need its vote then.

#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/node/liveness.h"
#include "core/raft/raft.h"

namespace pawl::node {

/// How the cluster stands at a moment, as one node knows it. It must not outlive what it is made of.
class Steward {
 public:
  /// `first` is this node's Raft of group 0. Leadership goes to those who could lead since `steady_since`.
  Steward(const raft::Raft& first, const Liveness& liveness, Instant steady_since);

  /// For the leader of another group: its members after the next step towards those of group 0; none: it has
  /// to wait, or they are the same.
  std::optional<raft::Configuration> next_members(const raft::Raft& group) const;
  /// Whether the group has for certain the members that group 0 is changing to.
  bool has_followed(const raft::Raft& group) const;

  /// Who leads the group if all are there; kNobody for group 0, which anybody may lead.
  NodeId first_choice(GroupId id) const;
  /// For the leader of a group: to whom it should hand over, and can; kNobody: to nobody.
  NodeId successor(GroupId id, const raft::Raft& group) const;
  /// Whether this node is to vote.
  bool stays() const;

 private:
  bool is_alive(NodeId member) const { return member == self_ || liveness_.is_alive(member); }

  const raft::Raft& first_;
  const Liveness& liveness_;
  NodeId self_;
  /// Committed in group 0; of a joint configuration the new half counts.
  const raft::MembersSince& wanted_;
  /// Its voters by their nodes, so that a new folder leads what the lost one did; and those of them that can.
  std::vector<NodeId> voters_;
  std::vector<NodeId> can_lead_;
};

}  // namespace pawl::node
