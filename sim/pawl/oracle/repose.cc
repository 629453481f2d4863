#include "sim/pawl/oracle/repose.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// Far longer than a heartbeat.
constexpr Duration kSilence = seconds(1);

}  // namespace

void Repose::stepped(const GroupsStep& step) {
  was_moved_ = was_moved_ || step.has_moved_a_group;
  const node::Placement& placement = step.machine.placement();
  if (step.node == NodeId{1}) {
    replicas_ = placement.replicas();
    has_zones_ = placement.has_zones();
    const std::vector<NodeId>& voters = step.machine.group(kFirstGroup).raft().members().voters;
    are_equals_ = std::ranges::all_of(voters, [&](NodeId it) {
      return placement.priority_of(it) == placement.priority_of(voters.front());
    });
  }
  for (GroupId id; id.value < groups_.size(); id = id.next()) {
    if (step.node == NodeId{1} && replicas_ < groups_[id.value].nodes.size())
      groups_[id.value].wanted = placement.nodes_of(id);
    const GroupStep& seen = step.groups[id.value];
    if (!seen.is_new) continue;
    const node::Group& machine = step.machine.group(id);
    Member& member = groups_[id.value].nodes[step.node.value - 1];
    member.rests = seen.status.rests;
    member.leads = seen.status.raft.role == raft::Role::Leader;
    member.is_hollow = seen.status.is_hollow;
    member.members = machine.raft().members();
    had_ephemeral_keys_ = had_ephemeral_keys_ || seen.status.ephemeral_keys > 0;
    if (machine.machine().locks().count() > 0) groups_[id.value].had_locks_at = findings_->now();
  }
}

void Repose::judge() const {
  if (findings_->now() < asked_at_ + needs_) return;
  PAWL_SOMETIMES("end.groups-were-left-alone-for-long");
  for (GroupId id{1}; id.value < groups_.size(); id = id.next()) {
    replicas_ < groups_[id.value].nodes.size() ? judge_places(id) : judge_members(id);
    judge_rest(id);
  }
  judge_shares();
}

void Repose::judge_rest(GroupId id) const {
  const Group& group = groups_[id.value];
  const SimTime now = findings_->now();
  if (now < group.had_locks_at + rest_after_ + kSilence * 2) return;
  if (now < group.spoke_at + kSilence || !std::ranges::all_of(group.nodes, &Member::rests))
    findings_->violated(oracle::kRest,
                        fmt::format("group {} did not quiesce after a long idle period", id.value));
}

void Repose::judge_members(GroupId id) const {
  const auto who = [](const raft::Configuration& it) {
    return std::tie(it.voters, it.outgoing, it.learners);
  };
  const raft::Configuration& first = groups_.front().nodes.front().members;
  for (const Member& member : groups_[id.value].nodes)
    if (who(member.members) != who(first) || first.is_joint() || member.is_hollow)
      return findings_->violated(
          oracle::kSteward,
          fmt::format("group {} does not have the members of group 0 at the end of the run", id.value));
}

void Repose::judge_places(GroupId id) const {
  const Group& group = groups_[id.value];
  const raft::Configuration& first = groups_.front().nodes.front().members;
  raft::Configuration wanted;
  wanted.level = first.level;
  for (const NodeId voter : first.voters)
    (std::ranges::binary_search(group.wanted, node_of(voter)) ? wanted.voters : wanted.bystanders)
        .push_back(voter);
  for (std::uint64_t node = 1; node <= group.nodes.size(); ++node) {
    const Member& member = group.nodes[node - 1];
    wanted.as_of = member.members.as_of;
    const bool should_hold = std::ranges::binary_search(group.wanted, NodeId{node});
    if (member.members != wanted || wanted.voters.size() != replicas_ || member.is_hollow == should_hold)
      return findings_->violated(
          oracle::kSteward,
          fmt::format(
              "group {} is not on exactly its {} assigned nodes at the end of the run, according to node {}",
              id.value, replicas_, node));
  }
}

void Repose::judge_shares() const {
  std::vector<std::uint64_t> shares;
  std::vector<std::int64_t> held;
  std::uint64_t all = 0;
  for (const NodeId voter : groups_.front().nodes.front().members.voters) {
    const auto leads = [&](const Group& group) { return group.nodes[node_of(voter).value - 1].leads; };
    shares.push_back(static_cast<std::uint64_t>(std::count_if(groups_.begin() + 1, groups_.end(), leads)));
    all += shares.back();
    const auto holds = [&](const Group& group) { return !group.nodes[node_of(voter).value - 1].is_hollow; };
    held.push_back(std::ranges::count_if(groups_, holds));
  }
  const auto [fewest, fullest] = std::ranges::minmax(held);
  const bool are_shares_free = !has_zones_ || replicas_ >= held.size();
  if (fullest > fewest + 1 && !was_moved_ && !has_zones_)
    return findings_->violated(
        oracle::kSteward,
        fmt::format("replicas are unbalanced at the end of the run: voters hold {} to {} groups each", fewest,
                    fullest));
  const auto [least, most] = std::ranges::minmax(shares);
  if (all != groups_.size() - 1 ||
      (are_equals_ && are_shares_free && !had_ephemeral_keys_ && most > least + 1))
    findings_->violated(oracle::kSteward, fmt::format("leaders are unbalanced at the end of the run: voters "
                                                      "lead {} to {} groups each, {} of {} in total",
                                                      least, most, all, groups_.size() - 1));
}

}  // namespace pawl::sim
