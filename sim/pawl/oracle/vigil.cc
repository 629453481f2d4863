#include "sim/pawl/oracle/vigil.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/member_id.h"
#include "sim/pawl/oracle/majority.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void Vigil::booted(NodeId node) { std::ranges::fill(watches_[node.value], Watch{}); }

void Vigil::stepped(const GroupsStep& step) {
  for (GroupId group; group.value < step.groups.size(); group = group.next()) {
    const GroupStep& seen = step.groups[group.value];
    Watch& watch = watches_[step.node.value][group.value];
    const Term term = seen.status.rests ? seen.status.raft.term : Term{};
    if (term != watch.term) watch.leaders_life = pulse_of(seen.status.raft.leader, step.pulses).life;
    watch.term = term;
    if (step.wake_at > std::max(seen.wake_at, step.now))
      object(step, group, "has a timer that is earlier than its node's");
    if (seen.is_new && step.room_bytes < room_least_bytes_ && !seen.status.disk_is_full)
      object(step, group, "took a step without being told that the disk is full");
    if (step.is_current && step.machine.group(group).raft().is_silent())
      findings_->violated(
          oracle::kPromiseEarly,
          fmt::format(
              "node {} marked its restored data directory as current while group {} is still recovering",
              step.node.value, group.value));
    // Each step of a node sees to one group at least, and they take turns.
    const std::string_view what = overdue(step, group, watch);
    watch.late_steps = what.empty() ? 0 : watch.late_steps + 1;
    if (watch.late_steps > step.groups.size()) object(step, group, what);
  }
}

std::string_view Vigil::overdue(const GroupsStep& step, GroupId group, const Watch& watch) const {
  const GroupStep& seen = step.groups[group.value];
  if (seen.wake_at <= step.now) return "was not woken when its timer expired";
  if (!seen.status.rests) return {};
  const auto is_there = [&](NodeId member) {
    const Instant heard_at = pulse_of(member, step.pulses).at;
    // A node does not count its own slow step as the silence of a peer.
    const Instant silent_since = std::max(heard_at, step.slow_until);
    return node_of(member) == step.node || step.now < silent_since + timeout_;
  };
  if (seen.status.raft.role == raft::Role::Leader) {
    const bool has_quorum = has_majority(step.machine.group(group).raft().members(), is_there);
    return has_quorum ? "" : "is a quiesced leader although it has lost contact with a majority";
  }
  const NodeId leader = seen.status.raft.leader;
  if (!is_there(leader)) return "stays quiesced although it has lost contact with its leader";
  if (pulse_of(leader, step.pulses).life != watch.leaders_life)
    return "stays quiesced although its leader's process has exited";
  return {};
}

void Vigil::object(const GroupsStep& step, GroupId group, std::string_view what) const {
  findings_->violated(oracle::kRest, fmt::format("node {}: group {} {}", step.node.value, group.value, what));
}

}  // namespace pawl::sim
