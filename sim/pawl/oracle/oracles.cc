#include "sim/pawl/oracle/oracles.h"

#include <fmt/format.h>

#include "core/machine/store/ephemeral.h"

#include <utility>

#include "core/base/member_id.h"
#include "core/node/command.h"
#include "core/raft/invariants.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

Oracles::Oracles(std::uint32_t nodes, const node::Options& options, const Beginning& beginning,
                 Findings& findings, GroupId group, Assumptions assumptions)
    : findings_(&findings),
      logs_(nodes, beginning, findings, options.raft.members.level),
      promises_(nodes, findings),
      refusals_(nodes, options, !assumptions.uses_store, findings),
      bounds_(options, findings, assumptions.has_archiver),
      quotas_(nodes, options.quota, findings, options.evicts()),
      claims_(nodes, findings),
      attention_(nodes, options.raft.election_timeout, findings),
      leases_(assumptions.drift_ppm_max, findings),
      grace_(options, beginning.index, findings),
      lease_bound_(options, beginning.index, assumptions.keeps_leaders_from != kSimNever, findings),
      member_changes_(nodes, group, options.raft.election_timeout, findings),
      seen_(nodes + 1),
      begin_(beginning.index),
      room_least_bytes_(options.disk.room_least_bytes),
      keeps_leaders_from_(assumptions.keeps_leaders_from) {
  states_.reserve(4096);
  if (assumptions.has_ordered_links) pipelines_.emplace(findings);
}

Term Oracles::newest_term() const {
  Term newest;
  for (const Seen& seen : seen_) newest = std::max(newest, seen.raft.term);
  return newest;
}

void Oracles::asked(NodeId node, const node::FromClient& input) {
  refusals_.asked(node, input);
  if (std::visit([](const auto& it) { return store::is_ephemeral(it); }, input.content)) return;
  leases_.asked(input);
  if (pipelines_) pipelines_->asked(node, input);
}

void Oracles::booted(NodeId node, std::uint64_t life, const node::Group& machine, const DiskImage& image) {
  promises_.check_restart(node, image);
  logs_.booted(node, life, image);
  const node::Status status = machine.status();
  seen_[node.value] = {status.applied, status.raft};
  if (status.applied < image.applied())
    findings_->violated(oracle::kInvariant,
                        fmt::format("node {} starts with applied index {}; its disk has {}", node.value,
                                    status.applied.value, image.applied().value));
  check_state(node, status.applied, state_of(machine, status));
  refusals_.booted(node, status);
  quotas_.booted(node, status.applied);
  attention_.booted(node, status.raft);
  if (pipelines_) pipelines_->booted(node);
}

void Oracles::stepped(const NodeStep& step, std::span<const DiskImage* const> disks) {
  const DiskImage& disk = *disks[step.node.value - 1];
  grace_.stepped(step);
  lease_bound_.stepped(step);
  if (has_changed(step))
    check_change(step, disks);
  else if (const auto broken = raft::broken_leading(step.machine.raft(), step.status.raft))
    findings_->violated(oracle::kInvariant, fmt::format("node {}: {}", step.node.value, *broken));
  logs_.trusts(step.node, step.status.raft.durable, disk);
  attention_.stepped(step);
  refusals_.stepped(step);
  bounds_.stepped(step, disk);
  quotas_.stepped(step);
  claims_.stepped(step);
  member_changes_.stepped(step, logs_);
  for (const node::ClientReply* reply : step.replies) {
    leases_.answered(*reply);
    if (pipelines_) pipelines_->answered(*reply);
  }
  // Other oracles take the node's word for it.
  if (step.status.disk_is_full && step.room_bytes >= room_least_bytes_ + room_least_bytes_ / 4)
    findings_->violated(
        oracle::kAlarm,
        fmt::format("node {} reports a full disk although there is free space", step.node.value));
}

/// Most steps are heartbeats, repetitions and refusals: they move a timer, and leave log, role and state as
/// they were when they were judged last.
bool Oracles::has_changed(const NodeStep& step) {
  Seen& seen = seen_[step.node.value];
  if (step.status.raft.election_at != kNever && seen.raft.election_at != kNever)
    seen.raft.election_at = step.status.raft.election_at;
  return !std::exchange(seen.is_judged, true) || step.persist != nullptr || !step.events.empty() ||
         step.status.applied != seen.applied || step.status.raft != seen.raft;
}

void Oracles::check_change(const NodeStep& step, std::span<const DiskImage* const> disks) {
  if (step.persist != nullptr) {
    const raft::LogWrite& write = step.persist->log;
    if (write.reset_to) promises_.truncated(step.node, write.reset_to->index.next());
    if (write.truncate_from) promises_.truncated(step.node, *write.truncate_from);
    logs_.wrote(step.node, write);
    if (!write.append.empty()) leases_.appended(write.append.back().index);
    check_hybrid_times(step);
  }
  if (disks[step.node.value - 1]->is_old()) old_in_[step.node.value] = step.status.raft.term;
  for (const node::Event& event : step.events) {
    if (const auto* differs = std::get_if<node::StateDiffers>(&event))
      findings_->violated(oracle::kAlarm,
                          fmt::format("node {} reports that node {} has diverged at index {}",
                                      step.node.value, differs->other.value, differs->index.value));
    const auto* raft_event = std::get_if<raft::Event>(&event);
    if (raft_event == nullptr) continue;
    if (const auto* changed = std::get_if<raft::RoleChanged>(raft_event))
      if (changed->to == raft::Role::Leader) {
        logs_.became_leader(step.node, step.life, changed->term);
        promises_.became_leader(step.node, changed->term, *disks[step.node.value - 1],
                                logs_.members_of(step.node));
        elections_.push_back({findings_->now(), step.node});
        leases_.leader_elected();
      }
    const auto* role = std::get_if<raft::RoleChanged>(raft_event);
    if (findings_->now() >= keeps_leaders_from_ &&
        (std::holds_alternative<raft::QuorumLost>(*raft_event) ||
         (role != nullptr && role->to == raft::Role::PreCandidate)))
      findings_->violated(
          oracle::kLeaderKept,
          fmt::format("node {} gives up on its peers although there is no fault", step.node.value));
    check_alarm(step, *raft_event, disks);
  }
  check_invariants(step);
  grace_.read_log(logs_, logs_.committed_last());
  lease_bound_.read_log(logs_, logs_.committed_last());
  logs_.committed(step.node, step.status.raft, disks);
  // Raft thesis 4.1: a change of members goes with its entry.
  if (step.persist != nullptr && (step.persist->log.truncate_from || step.persist->log.reset_to) &&
      step.machine.raft().members() != logs_.members_of(step.node))
    findings_->violated(
        oracle::kInvariant,
        fmt::format("node {} uses a membership that differs from the one in its log", step.node.value));
  check_applied(step);
}

/// Of what a leader has just made: the entry in front of it is in its log, or was dropped.
void Oracles::check_hybrid_times(const NodeStep& step) {
  if (step.status.raft.role != raft::Role::Leader) return;
  const auto time_of = [](const Command& it) { return it.wall.ns + static_cast<std::int64_t>(it.logical); };
  for (const raft::Entry& entry : step.persist->log.append) {
    if (entry.command == nullptr || entry.term != step.status.raft.term) continue;
    const raft::Entry* before = step.machine.raft().entry_at(entry.index.previous());
    while (before != nullptr && before->command == nullptr)
      before = step.machine.raft().entry_at(before->index.previous());
    if (before == nullptr) continue;
    if (time_of(*entry.command) != std::max(entry.command->wall.ns, time_of(*before->command) + 1))
      findings_->violated(oracle::kLogMatching,
                          fmt::format("node {}: the hybrid time of entry {} does not follow that of entry {}",
                                      step.node.value, entry.index.value, before->index.value));
  }
}

/// What an operator must act upon. The simulated disks keep what they took, so there is nothing to tell, but
/// of a folder that somebody put back. What that one refused may arrive when it has caught up.
void Oracles::check_alarm(const NodeStep& step, const raft::Event& event,
                          std::span<const DiskImage* const> disks) {
  const NodeId node = step.node;
  const auto was_old = [&](NodeId one) {
    return disks[one.value - 1]->is_old() ||
           (old_in_.contains(one.value) && old_in_.at(one.value) >= step.status.raft.term);
  };
  const auto* lost = std::get_if<raft::FollowerLostEntries>(&event);
  if (lost != nullptr && !was_old(node_of(lost->follower)))
    findings_->violated(oracle::kAlarm,
                        fmt::format("node {} wrongly reports that node {} lost entries up to {}", node.value,
                                    lost->follower.value, lost->held.value));
  if (const auto* disbelieved = std::get_if<raft::Disbelieved>(&event))
    findings_->violated(oracle::kAlarm, fmt::format("node {} rejected a message from node {} as invalid: {}",
                                                    node.value, disbelieved->node.value, disbelieved->what));
}

void Oracles::check_invariants(const NodeStep& step) {
  raft::Status& before = seen_[step.node.value].raft;
  if (const auto broken = raft::broken_invariant(step.machine.raft()))
    findings_->violated(oracle::kInvariant, fmt::format("node {}: {}", step.node.value, *broken));
  if (const auto broken = raft::broken_transition(before, step.status.raft))
    findings_->violated(oracle::kInvariant, fmt::format("node {}: {}", step.node.value, *broken));
  before = step.status.raft;
}

void Oracles::check_applied(const NodeStep& step) {
  Seen& seen = seen_[step.node.value];
  const LogIndex applied = step.status.applied;
  // The counts of a half-applied entry belong to no index.
  if (applied == seen.applied || step.status.is_applying) return;
  if (applied < seen.applied)
    findings_->violated(oracle::kInvariant, fmt::format("node {} applied {} after {}", step.node.value,
                                                        applied.value, seen.applied.value));
  if (applied > step.status.raft.commit)
    findings_->violated(oracle::kInvariant,
                        fmt::format("node {} applied {}, but only {} is committed", step.node.value,
                                    applied.value, step.status.raft.commit.value));
  seen.applied = applied;
  check_state(step.node, applied, state_of(step.machine, step.status));
}

Oracles::State Oracles::state_of(const node::Group& machine, const node::Status& status) {
  return {status.digest, machine.machine().sequence_bytes() + machine.machine().locks().bytes(),
          status.is_hollow};
}

void Oracles::check_state(NodeId node, LogIndex applied, const State& state) {
  if (state.is_hollow) {
    if (state.digest == machine::StateMachine().digest()) return;
    return findings_->violated(oracle::kDigest,
                               fmt::format("node {} is not a replica but still holds state", node.value));
  }
  // An empty folder begins before the others did.
  if (applied < begin_) return;
  if (applied > logs_.committed_last())
    return findings_->violated(
        oracle::kInvariant,
        fmt::format("node {} applied entry {}, which was never committed", node.value, applied.value));
  const std::uint64_t place = applied.value - begin_.value;
  if (states_.size() <= place) states_.resize(place + 1);
  std::optional<State>& known = states_[place];
  if (!known) {
    known = state;
    return;
  }
  ++digests_compared_;
  // Who has started again since has counted anew.
  if (known->digest == state.digest && known->bytes != state.bytes)
    findings_->violated(
        oracle::kBounds,
        fmt::format(
            "node {} counts {} bytes of sequences and locks at applied index {}; an earlier count was {}",
            node.value, state.bytes, applied.value, known->bytes));
  if (known->digest != state.digest)
    findings_->violated(
        oracle::kDigest,
        fmt::format(
            "node {} has diverged: its state at applied index {} differs from the one first seen there",
            node.value, applied.value));
}

void Oracles::leaving(NodeId from, NodeId to, const std::vector<node::PeerMessage>& messages,
                      const DiskImage& image) {
  promises_.leaving({from, to, seen_[from.value].raft.term, image, logs_}, messages);
}

}  // namespace pawl::sim
