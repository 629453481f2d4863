#include "sim/pawl/oracle/member_changes.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/pawl/oracle/majority.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

bool was_transferring_throughout(const NodeStep& step) {
  return step.status.raft.is_handing_over && std::ranges::none_of(step.events, [](const node::Event& event) {
           const auto* raft_event = std::get_if<raft::Event>(&event);
           return raft_event != nullptr && std::holds_alternative<raft::TransferStarted>(*raft_event);
         });
}

/// The newest configuration entry that a new leader inherited; null if its log holds none.
const raft::Entry* inherited_configuration(const NodeStep& step) {
  const raft::Raft& raft = step.machine.raft();
  for (LogIndex at = step.status.raft.last; raft.entry_at(at) != nullptr; at = at.previous())
    if (const raft::Entry* entry = raft.entry_at(at); entry->members != nullptr && entry->term != raft.term())
      return entry;
  return nullptr;
}

/// A clock that stands still during the node's own slow steps, in which it cannot hear anybody.
Instant listening_time(const NodeStep& step) { return std::max(step.now, step.slow_until) - step.slow_time; }

}  // namespace

std::string_view illegal_transition(const raft::Configuration& previous, const raft::Configuration& next) {
  if (previous.is_joint())
    return next.is_joint() || next.voters != previous.voters ? "without completing the joint change" : "";
  const std::vector<NodeId>& old_voters = next.is_joint() ? next.outgoing : next.voters;
  return old_voters != previous.voters ? "without joint consensus with the previous voters" : "";
}

void MemberChanges::stepped(const NodeStep& step, const LogBook& logs) {
  const raft::Status& status = step.status.raft;
  Leader& leader = leaders_[step.node.value];
  const bool leads = status.role == raft::Role::Leader;
  // A leader can append a change and step down in the same step, if the change costs it its quorum.
  if (!leads && (leader.term != status.term || step.persist == nullptr)) return;
  if (leader.term != status.term) {
    leader = {.term = status.term};
    if (const raft::Entry* inherited = inherited_configuration(step))
      adopt(leader, *inherited->members, inherited->index, listening_time(step));
    else
      adopt(leader, step.machine.raft().settled_members().members, status.base.index, listening_time(step));
  }
  for (const Heard& heard : step.heard) {
    if (heard.what != Heard::What::Answer || heard.term != status.term) continue;
    leader.heard_at[heard.from] = listening_time(step);
    leader.responded.insert(heard.from);
  }
  for (const PulseHeard& pulse : step.pulses)
    if (const auto heard = leader.heard_at.find(pulse.from); heard != leader.heard_at.end())
      heard->second = std::max(heard->second, listening_time(step) - (step.now - pulse.at));
  const bool has_own_commit = logs.term_at(step.node, status.commit) == status.term;
  if (step.persist != nullptr) {
    for (const raft::Entry& entry : step.persist->log.append) {
      if (entry.members == nullptr || entry.term != status.term) continue;
      const std::string_view why = has_own_commit ? objection(step, leader, *entry.members)
                                                  : "before committing an entry of its own term";
      if (!why.empty())
        findings_->violated(oracle::kMembership, fmt::format("node {} changed the membership in entry {} {}",
                                                             step.node.value, entry.index.value, why));
      adopt(leader, *entry.members, entry.index, listening_time(step));
    }
  }
  // A leader may accept another order in the step that commits its demotion; it completes that change first.
  if (leads && has_own_commit && leader.members_index <= status.commit && !leader.members.is_joint() &&
      !leader.members.is_voter(step.machine.raft().options().self))
    findings_->violated(oracle::kMembership,
                        fmt::format("node {} still leads after committing entry {}, which removed its vote",
                                    step.node.value, leader.members_index.value));
}

void MemberChanges::adopt(Leader& leader, const raft::Configuration& members, LogIndex index, Instant now) {
  for (const NodeId member : members.members())
    if (!leader.members.is_member(member)) leader.heard_at[member] = now;
  leader.members = members;
  leader.members_index = index;
}

std::string_view MemberChanges::objection(const NodeStep& step, const Leader& leader,
                                          const raft::Configuration& next) const {
  if (leader.members_index > step.status.raft.commit) return "before the previous change was committed";
  if (const std::string_view why = illegal_transition(leader.members, next); !why.empty()) return why;
  // A change that has begun is always completed.
  if (leader.members.is_joint()) return {};
  if (was_transferring_throughout(step)) return "during a leadership transfer";
  const NodeId self = step.machine.raft().options().self;
  const auto is_reachable = [&](NodeId voter) {
    const auto heard = leader.heard_at.find(voter);
    if (heard == leader.heard_at.end()) return false;
    return voter == self || listening_time(step) < heard->second + election_timeout_;
  };
  if (!has_majority({.voters = next.voters, .outgoing = {}}, is_reachable))
    return "although it cannot reach a majority of the new voters";
  // The other groups take their voters from group 0.
  if (group_ != kFirstGroup) return {};
  for (const NodeId voter : next.voters)
    if (voter != self && !leader.members.is_voter(voter) && !leader.responded.contains(voter))
      return "and promoted a node that has never responded to it";
  return {};
}

}  // namespace pawl::sim
