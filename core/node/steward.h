#pragma once
// What the other groups are to be, by what the first one says. Operators and readmission change the members
// of group 0 only, and with them where each group is to live (placement.h). The leader of each other group
// takes it there by entries of its own log. So no node keeps a plan, and who is cut off in the middle is
// followed by the next leader.
//
//   voters 1 2 3, 4 stands by -> 4 learns -> voters 2 3 4, leaving 1 2 3 -> voters 2 3 4, 1 stands by
//
// Group 0 stays in a joint configuration until the others have followed: a node that is removed ends when
// that is over, and no group may need its vote then. Moves that only make things even are not waited for.

#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/node/liveness.h"
#include "core/node/placement.h"
#include "core/raft/raft.h"

namespace pawl::node {

/// How the cluster stands at a moment, as one node knows it. It must not outlive what it is made of.
class Steward {
 public:
  /// `first` is this node's Raft of group 0, `placement` that of its settled members. Leadership goes to
  /// those who could lead since `steady_since`. `is_tight`: this node's disk quota has been reached since
  /// then.
  Steward(const raft::Raft& first, const Placement& placement, const Liveness& liveness, Instant steady_since,
          bool is_tight = false);

  /// For the leader of another group: its members after the next step towards where it is to live; none: it
  /// has to wait, or is there. Unless `may_move`, no move begins that can wait.
  std::optional<raft::Configuration> next_members(GroupId id, const raft::Raft& group, bool may_move) const;
  /// For its leader: whether a learner that is there has still to get the log.
  bool is_catching_up(const raft::Raft& group) const;
  /// Whether the group can for certain do with the members that group 0 is changing to.
  bool has_followed(GroupId id, const raft::Raft& group) const;

  /// For the leader of a group: to whom it should hand over, and can; kNobody: to nobody.
  NodeId successor(GroupId id, const raft::Raft& group) const;
  /// For its leader: whether another member votes in it and has its log.
  bool can_take_over(const raft::Raft& group, NodeId member) const;
  /// Whether it is one of those who can lead the group, and none of them outranks it.
  bool may_lead(GroupId id, NodeId member) const;
  /// Whether a voter can lead that has a higher priority or a greater reach than this node, or disk space
  /// that it lacks.
  bool is_outranked() const;
  /// Whether this node is to vote in the group.
  bool stays(GroupId id) const { return votes(self_) && placement_.has(id, self_); }
  /// Whether this node would give the group up only for balance or priority.
  bool can_keep(GroupId id) const { return stays(id) && !is_tight_ && !is_outreached_; }

 private:
  bool is_alive(NodeId member) const { return member == self_ || liveness_.is_alive(member); }
  bool reaches_more(NodeId member) const { return liveness_.reach_of(member) == Reach::Greater; }
  bool has_room(NodeId member) const {
    return member == self_ ? !is_tight_ : liveness_.has_room_since(member) <= steady_since_;
  }
  /// In group 0.
  bool votes(NodeId member) const;
  bool is_placed(GroupId id, NodeId member) const;
  std::vector<NodeId> able_to_lead(GroupId id) const;
  bool is_in_place(GroupId id, const raft::Configuration& now) const;
  std::vector<NodeId> wanted_voters(GroupId id, const raft::Configuration& now) const;
  bool can_do_with(const std::vector<NodeId>& voters, const std::vector<NodeId>& wanted) const;

  const raft::Raft& first_;
  const Placement& placement_;
  const Liveness& liveness_;
  NodeId self_;
  Instant steady_since_;
  bool is_tight_;
  /// Committed in group 0; of a joint configuration the new half counts.
  const raft::Configuration& wanted_;
  /// Its voters and learners, ascending.
  std::vector<NodeId> staying_;
  /// Its voters that can, by their nodes.
  std::vector<NodeId> can_lead_;
  /// One of them has a greater reach than this node.
  bool is_outreached_ = false;
};

}  // namespace pawl::node
