#include "sim/pawl/audit/node_audit.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/pawl/audit/forks.h"
#include "sim/pawl/audit/hashes.h"
#include "sim/pawl/audit/operator_orders.h"

namespace pawl::sim {

void NodeAudit::booted(HostId host, const PawlNode& node) {
  std::vector<GroupReports>& reports = reports_[host.value - 1];
  reports.clear();
  for (const GroupStep& group : node.groups()) reports.emplace_back(plan_->options.disk, group.status);
}

void NodeAudit::stepped(const StepSeen<Pawl>& step) {
  std::vector<GroupReports>& reports = reports_[step.host.value - 1];
  const node::Node& node = step.node.node();
  read_messages(step);
  for (GroupId id; id.value < reports.size(); id = id.next()) {
    const GroupStep& seen = step.node.groups()[id.value];
    if (!seen.is_new) continue;
    const node::Persist* persist = step.effects.write ? part_of(id, step.effects.write->content) : nullptr;
    if (plan_->forks && !node.group(id).is_applying() && !node.group(id).has_entries_to_apply()) {
      check_timer(step, id);
      if (reports[id.value].has_applied_entries(seen, persist)) check_divergence(step, id);
    }
    report(oracle::kReports, step.host, id,
           reports[id.value].stepped(step.shown.monotonic, seen, node.group(id), persist));
  }
  if (std::ranges::all_of(reports, &GroupReports::has_stepped))
    report(oracle::kReports, step.host, kFirstGroup, check_totals(node, step.node.groups()));
  if (plan_->forks) check_orders(step);
}

void NodeAudit::asked(const node::Ask& ask) {
  constexpr std::uint64_t kAsksPerCheck = 8;
  if (!plan_->forks || ++asks_ % kAsksPerCheck != 0) return;
  if (const std::string fault = check_hash(ask); !fault.empty())
    findings_->violated(oracle::kDifferences, fault, "hash of a request");
}

void NodeAudit::read_messages(const StepSeen<Pawl>& step) {
  const std::vector<GroupReports>& reports = reports_[step.host.value - 1];
  for (const Send<Pawl>& sent : step.effects.send) {
    GroupId group;
    for (const node::PeerMessage& part : sent.message.parts) {
      if (const auto* about = std::get_if<node::About>(&part)) group = about->group;
      if (const auto* digest = std::get_if<node::StateDigest>(&part)) {
        LogIndex& highest = digests_sent_[{step.host, group}];
        highest = std::max(highest, digest->index);
      }
      if (const auto* round = std::get_if<node::ReadRound>(&part))
        for (const node::TermCheck& it : round->term_responses)
          report(oracle::kReports, step.host, it.group, reports.at(it.group.value).check_confirmation(it));
    }
  }
}

/// Prefers the states that have more timers than Raft's.
void NodeAudit::check_timer(const StepSeen<Pawl>& step, GroupId id) {
  constexpr std::uint64_t kWeightPerCheck = 128;
  const GroupStep& seen = step.node.groups()[id.value];
  const node::Status& status = seen.status;
  const bool has_timers =
      status.ephemeral_keys > 0 || status.booked_leases > 0 || status.waiting_requests > 0;
  const bool is_troubled = status.disk_is_full || status.disk_hangs || status.raft.is_handing_over;
  timer_weight_ += std::uint64_t{has_timers ? 3U : 1U} * (is_troubled ? 8U : 1U);
  if (timer_weight_ < kWeightPerCheck) return;
  timer_weight_ = 0;
  report(oracle::kTimers, step.host, id, wake_early(step.node.node(), id, step.shown, seen.wake_at));
}

void NodeAudit::check_divergence(const StepSeen<Pawl>& step, GroupId id) {
  constexpr std::uint64_t kDigestsPerCheck = 16;
  constexpr std::size_t kRowsPerCheck = 16;
  const node::Group& group = step.node.node().group(id);
  const std::uint64_t every = plan_->options.digest_every;
  if (every == 0 || group.applied().value % every != 0 || ++digests_ % kDigestsPerCheck != 0) return;
  const auto has_sent = [&](HostId host) { return digests_sent_[{host, id}] >= group.applied(); };
  std::vector<NodeId> voters = group.raft().members().voters;
  std::erase(voters, group.raft().options().self);
  if (!voters.empty() && !has_sent(step.host))
    report(oracle::kDifferences, step.host, id, "it does not send its digest to the voters");
  std::erase_if(voters, [&](NodeId it) { return has_sent(host_of(it)); });
  report(oracle::kDifferences, step.host, id, contradict_digest(step.node.node(), id, step.shown, voters));

  const std::vector<machine::Row> rows = group.machine().rows();
  const std::size_t stride = rows.size() / kRowsPerCheck + 1;
  for (std::size_t at = digests_ / kDigestsPerCheck % stride; at < rows.size(); at += stride)
    report(oracle::kDifferences, step.host, id, check_hash(rows[at]));
}

void NodeAudit::check_orders(const StepSeen<Pawl>& step) {
  constexpr std::uint64_t kMembershipsMax = 3;
  const node::Node& node = step.node.node();
  const raft::Raft& first = node.group(kFirstGroup).raft();
  const raft::Configuration& members = first.members();
  if (memberships_ == kMembershipsMax || !first.is_leader() || members.is_joint() || members == members_)
    return;
  members_ = members;
  // While a data directory is replaced, its node is two members.
  if (node::nodes_of(members).size() != members.members().size()) return;
  ++memberships_;
  report(oracle::kMembership, step.host, kFirstGroup, check_member_orders(members));
  report(oracle::kSteward, step.host, kFirstGroup,
         check_placement_orders(members, node.group_count(), node.placement().replicas()));
}

void NodeAudit::report(std::string_view oracle, HostId host, GroupId group, const std::string& fault) const {
  if (!fault.empty())
    findings_->violated(oracle, fmt::format("node {}, group {}: {}", host.value, group.value, fault));
}

}  // namespace pawl::sim
