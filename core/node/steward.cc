#include "core/node/steward.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"

namespace pawl::node {
namespace {

/// Without those who are leaving.
std::vector<NodeId> staying_members(const raft::Configuration& members) {
  std::vector<NodeId> all;
  std::ranges::merge(members.voters, members.learners, std::back_inserter(all));
  return all;
}

}  // namespace

Steward::Steward(const raft::Raft& first, const Liveness& liveness, Instant steady_since)
    : first_(first),
      liveness_(liveness),
      self_(first.options().self),
      wanted_(first.settled_members()),
      voters_(wanted_.members.voters) {
  std::ranges::sort(voters_, {}, [](NodeId member) { return std::pair(node_of(member), member); });
  std::ranges::copy_if(voters_, std::back_inserter(can_lead_), [&](NodeId voter) {
    return voter == self_ || liveness.can_lead_since(voter) <= steady_since;
  });
}

std::optional<raft::Configuration> Steward::next_members(const raft::Raft& group) const {
  const raft::Configuration& now = group.members();
  const LogIndex known = first_.status().commit;
  // The leader before this one knew more of group 0, and what it did must not be taken back.
  PAWL_SOMETIMES("node.leader-knows-less-of-the-members-than-its-group", known < now.as_of);
  if (known < now.as_of || now.is_joint()) return std::nullopt;
  raft::Configuration next{.voters = {}, .outgoing = {}, .as_of = known};
  // Nobody goes before those who come in its place have the log. One that is not there is not waited for, and
  // votes all the same: whoever counts on the voters of group 0 must be able to in all groups.
  const auto is_awaited_voter = [&](NodeId it) {
    return !now.is_voter(it) && is_alive(it) && !group.has_log(it);
  };
  const bool waits = std::ranges::any_of(wanted_.members.voters, is_awaited_voter);
  PAWL_SOMETIMES("node.group-waits-for-a-new-voter", waits);
  next.voters = waits ? now.voters : wanted_.members.voters;
  std::ranges::set_difference(staying_members(wanted_.members), next.voters,
                              std::back_inserter(next.learners));
  const bool is_awaited = wanted_.members.is_joint() && now.as_of < wanted_.members.as_of;
  if (next.voters == now.voters && next.learners == now.learners && !is_awaited) return std::nullopt;
  return next;
}

bool Steward::has_followed(const raft::Raft& group) const {
  const raft::Configuration& now = group.members();
  const raft::Configuration& wanted = wanted_.members;
  if (now.is_joint() || group.members_since() > group.status().commit) return false;
  // This node's copy of the group may be from a time when it had the same members.
  if (now.as_of < wanted.as_of) return false;
  return now.voters == wanted.voters && now.learners == wanted.learners;
}

NodeId Steward::first_choice(GroupId id) const {
  return id == kFirstGroup ? kNobody : voters_[id.value % voters_.size()];
}

/// The groups of who cannot lead are shared out among the others, whose own stay where they are.
NodeId Steward::successor(GroupId id, const raft::Raft& group) const {
  if (can_lead_.empty()) return kNobody;
  NodeId best = first_choice(id);
  if (std::ranges::find(can_lead_, best) == can_lead_.end())
    best = can_lead_[id.value / voters_.size() % can_lead_.size()];
  const bool can_take_over = best != self_ && group.members().is_voter(best) && group.has_log(best);
  return can_take_over ? best : kNobody;
}

bool Steward::stays() const { return std::ranges::binary_search(wanted_.members.voters, self_); }

}  // namespace pawl::node
