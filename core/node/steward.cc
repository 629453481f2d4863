#include "core/node/steward.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"

namespace pawl::node {
namespace {

/// Without those who are leaving.
std::vector<NodeId> staying_members(const raft::Configuration& members) {
  std::vector<NodeId> all = members.bystanders;
  std::ranges::merge(members.voters, members.learners, std::back_inserter(all));
  std::ranges::sort(all);
  return all;
}

}  // namespace

Steward::Steward(const raft::Raft& first, const Placement& placement, const Liveness& liveness,
                 Instant steady_since, bool is_tight)
    : first_(first),
      placement_(placement),
      liveness_(liveness),
      self_(first.options().self),
      steady_since_(steady_since),
      is_tight_(is_tight),
      wanted_(first.settled_members().members),
      staying_(staying_members(wanted_)) {
  std::ranges::copy_if(wanted_.voters, std::back_inserter(can_lead_), [&](NodeId voter) {
    return voter == self_ ||
           (liveness.can_lead_since(voter) <= steady_since && liveness.reach_of(voter) != Reach::Smaller);
  });
  is_outreached_ = std::ranges::any_of(can_lead_, [&](NodeId it) { return reaches_more(it); });
  std::ranges::sort(can_lead_, {}, [](NodeId member) { return std::pair(node_of(member), member); });
}

std::optional<raft::Configuration> Steward::next_members(GroupId id, const raft::Raft& group,
                                                         bool may_move) const {
  const raft::Configuration& now = group.members();
  const LogIndex known = first_.status().commit;
  // The leader before this one knew more of group 0, and what it did must not be taken back.
  PAWL_SOMETIMES("node.leader-knows-less-of-the-members-than-its-group", known < now.as_of);
  if (known < now.as_of || now.is_joint()) return std::nullopt;
  if (now.level < wanted_.level) {
    PAWL_FAULT_POINT("node.group-follows-the-feature-level");
    raft::Configuration raised = now;
    raised.level = wanted_.level;
    return raised;
  }
  const bool is_awaited = wanted_.is_joint() && now.as_of < wanted_.as_of;
  if (!is_awaited && is_in_place(id, now)) return std::nullopt;

  const std::vector<NodeId> voters = wanted_voters(id, now);
  const bool must_change = !can_do_with(now.voters, voters);
  const bool is_repair =
      must_change && !std::ranges::all_of(now.voters, [&](NodeId it) { return is_alive(it); });
  const bool is_move =
      !is_repair && std::ranges::any_of(now.voters, [&](NodeId it) { return !is_placed(id, it); });
  const auto gets_the_log = [&](NodeId it) {
    if (!is_placed(id, it) && !std::ranges::binary_search(voters, it)) return false;
    return now.is_member(it) || !is_move || (may_move && (must_change || is_alive(it)));
  };
  // Nobody goes before those who come in its place have the log. Where the voters must change, one that is
  // not there is not waited for, and votes all the same: group 0 could change nothing else meanwhile.
  const auto is_awaited_voter = [&](NodeId it) {
    if (!gets_the_log(it) || now.is_bystander(it)) return true;
    if (must_change) return !now.is_voter(it) && is_alive(it) && !group.has_log(it);
    return !is_alive(it) || !group.has_log(it);
  };
  const bool waits = std::ranges::any_of(voters, is_awaited_voter);
  PAWL_SOMETIMES("node.group-waits-for-a-new-voter", waits);
  raft::Configuration next{
      .voters = waits ? now.voters : voters, .outgoing = {}, .as_of = known, .level = now.level};
  for (const NodeId it : staying_)
    if (!next.is_voter(it)) (gets_the_log(it) ? next.learners : next.bystanders).push_back(it);
  const bool is_same =
      next.voters == now.voters && next.learners == now.learners && next.bystanders == now.bystanders;
  if (is_same && !is_awaited) return std::nullopt;
  return next;
}

/// What is true of nearly all groups nearly always, told without taking memory.
bool Steward::is_in_place(GroupId id, const raft::Configuration& now) const {
  if (now.voters.size() + now.bystanders.size() != staying_.size() || !now.learners.empty()) return false;
  return std::ranges::all_of(staying_, [&](NodeId it) {
    return placement_.has(id, it) ? votes(it) && now.is_voter(it) : now.is_bystander(it);
  });
}

/// Only who votes in group 0 does in others. Until a node that comes does so, the one that is to go stays; if
/// that one cannot, a bystander steps in, or the group would not bear what the cluster does.
std::vector<NodeId> Steward::wanted_voters(GroupId id, const raft::Configuration& now) const {
  std::vector<NodeId> voters;
  std::ranges::copy_if(wanted_.voters, std::back_inserter(voters),
                       [&](NodeId it) { return is_placed(id, it); });
  for (const NodeId it : now.voters)
    if (voters.size() < placement_.replicas() && votes(it) && !is_placed(id, it) &&
        !placement_.is_zone_full(voters, it))
      voters.push_back(it);
  while (voters.size() < std::min<std::uint64_t>(placement_.replicas(), wanted_.voters.size())) {
    PAWL_SOMETIMES("node.bystander-steps-in-for-who-does-not-vote");
    // Who has begun to learn, else who is there; and not the same one for all groups.
    const auto rank = [&](NodeId it) {
      return std::tuple(std::ranges::find(voters, it) != voters.end(), placement_.is_zone_full(voters, it),
                        placement_.has_zones() && !now.is_voter(it), !now.is_member(it), !is_alive(it),
                        (node_of(it).value + id.value) % wanted_.voters.size());
    };
    voters.push_back(std::ranges::min(wanted_.voters, {}, rank));
  }
  std::ranges::sort(voters);
  return voters;
}

/// They stay in the cluster, and are enough.
bool Steward::can_do_with(const std::vector<NodeId>& voters, const std::vector<NodeId>& wanted) const {
  return voters.size() >= wanted.size() && std::ranges::includes(wanted_.voters, voters);
}

bool Steward::is_catching_up(const raft::Raft& group) const {
  return std::ranges::any_of(group.members().learners,
                             [&](NodeId it) { return is_alive(it) && !group.has_log(it); });
}

bool Steward::has_followed(GroupId id, const raft::Raft& group) const {
  const raft::Configuration& now = group.members();
  if (now.is_joint() || group.members_since() > group.status().commit) return false;
  // This node's copy of the group may be from a time when it had the same members.
  if (now.as_of < wanted_.as_of) return false;
  return staying_members(now) == staying_ && can_do_with(now.voters, wanted_voters(id, now));
}

/// The groups of who cannot lead are shared out among the others, whose own stay where they are.
NodeId Steward::successor(GroupId id, const raft::Raft& group) const {
  NodeId best = placement_.leader_of(id);
  if (best == self_ && !is_outreached_ && !is_tight_) return kNobody;
  const std::vector<NodeId> able = able_to_lead(id);
  if (able.empty()) return kNobody;
  if (std::ranges::find(able, best) == able.end()) {
    const std::vector<NodeId> foremost = placement_.foremost(able);
    best = foremost[id.value / wanted_.voters.size() % foremost.size()];
  }
  const auto is_ready = [&](NodeId it) { return can_take_over(group, it); };
  if (is_ready(best)) return best;
  // The best one may be who comes in the place of this one.
  const auto other = stays(id) ? able.end() : std::ranges::find_if(able, is_ready);
  return other == able.end() ? kNobody : *other;
}

bool Steward::can_take_over(const raft::Raft& group, NodeId member) const {
  return member != self_ && group.members().is_voter(member) && group.has_log(member);
}

bool Steward::may_lead(GroupId id, NodeId member) const {
  const std::vector<NodeId> foremost = placement_.foremost(able_to_lead(id));
  return std::ranges::find(foremost, member) != foremost.end();
}

std::vector<NodeId> Steward::able_to_lead(GroupId id) const {
  std::vector<NodeId> able;
  std::ranges::copy_if(can_lead_, std::back_inserter(able), [&](NodeId it) { return is_placed(id, it); });
  // Nodes without a link to a leader can neither use its group nor resolve the transactions that span it.
  if (std::ranges::any_of(able, [&](NodeId it) { return reaches_more(it); })) {
    PAWL_SOMETIMES("node.better-connected-voter-is-preferred");
    std::erase_if(able, [&](NodeId it) { return !reaches_more(it); });
  }
  // A leader judges writes by its own disk quota.
  if (std::ranges::any_of(able, [&](NodeId it) { return has_room(it); })) {
    [[maybe_unused]] const std::size_t tight = std::erase_if(able, [&](NodeId it) { return !has_room(it); });
    PAWL_SOMETIMES("node.voter-with-disk-space-is-preferred", tight != 0);
  }
  return able;
}

bool Steward::is_outranked() const {
  return is_outreached_ || std::ranges::any_of(can_lead_, [&](NodeId it) {
           if (has_room(it) != has_room(self_)) return has_room(it);
           return placement_.priority_of(it) > placement_.priority_of(self_);
         });
}

bool Steward::votes(NodeId member) const { return std::ranges::binary_search(wanted_.voters, member); }

bool Steward::is_placed(GroupId id, NodeId member) const {
  return placement_.has(id, member) && std::ranges::binary_search(staying_, member);
}

}  // namespace pawl::node
