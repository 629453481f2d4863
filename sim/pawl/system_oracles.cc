// How what happens at a host comes to the oracles of each group, and to those between them.

#include <fmt/format.h>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "sim/base/strikes.h"
#include "sim/pawl/audit/node_audit.h"
#include "sim/pawl/oracle/cost.h"
#include "sim/pawl/oracle/responses.h"
#include "sim/pawl/restore/old_cluster.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/reply_order.h"
#include "sim/pawl/system.h"
#include "sim/world/clock.h"

namespace pawl::sim {
namespace {

const node::Persist* written_by(GroupId group, const Effects<Pawl>& effects) {
  return effects.write ? part_of(group, effects.write->content) : nullptr;
}

/// A calendar that is wrong strikes whoever reads it: a leader stamps its entries with it.
void mark_stamp(const StepSeen<Pawl>& step, const node::Persist* persist) {
  if (persist == nullptr || !Pawl::standing(step.node).leads) return;
  const std::vector<raft::Entry>& entries = persist->log.append;
  PAWL_STRIKES("fault.jump-of-the-calendar-is-stamped-on-an-entry",
               !entries.empty() && entries.back().command != nullptr &&
                   entries.back().command->wall == step.shown.wall &&
                   step.shown.wall != step.undisturbed.wall);
}

}  // namespace

PawlOracles::PawlOracles(const Plan& plan, Findings& findings) : findings_(&findings), phases_(plan.hosts) {
  groups_.reserve(plan.options.groups);
  for (GroupId group; group.value < plan.options.groups; group = group.next()) {
    groups_.emplace_back(plan.hosts, plan.options, plan.beginning.of_group(group, plan.options.groups),
                         findings, group,
                         Assumptions{plan.clock.drift_ppm_max, plan.has_ordered_links, plan.uses_store(),
                                     plan.service.keeps_leaders ? SimTime{} + plan.span.warmup : kSimNever,
                                     plan.has_clients(Script::Archives)});
    disks_.emplace_back(plan.hosts, &empty_);
  }
  if (groups_.size() > 1) between_.emplace(plan.hosts, plan.options, findings);
  store_ = std::make_shared<StoreOracle>(plan, findings);
  reply_order_ = std::make_shared<ReplyOrder>(findings);
  if (OldCluster::is_needed_by(plan)) old_cluster_ = std::make_shared<OldCluster>(plan);
  responses_ = std::make_shared<Responses>(plan, findings);
  audit_ = std::make_shared<NodeAudit>(plan, findings);
  if (Cost::is_limited_by(plan)) cost_ = std::make_shared<Cost>(plan, findings);
  if (plan.disk_quota_bytes != 0) disk_growth_.emplace(plan.hosts, plan.disk_quota_bytes, findings);
  if (plan.sets_priorities) precedence_.emplace(plan.hosts, plan.options, findings);
  if (plan.service.spares_failing_nodes) probation_.emplace(plan.hosts, plan.options, findings);
  if (!plan.zones.empty()) zone_spread_.emplace(plan, findings);
}

/// What the oracles of one of several groups find names it.
template <class Look>
void PawlOracles::in_group(GroupId group, const Look& look) {
  const bool was_clean = findings_->is_clean();
  look(groups_[group.value]);
  if (between_ && was_clean && !findings_->is_clean())
    findings_->say_where(fmt::format("group {}", group.value));
}

void PawlOracles::booted(HostId host, std::uint64_t life, const PawlNode& node, const Folder& folder) {
  const NodeId id = node_of(host);
  for (GroupId group; group.value < groups_.size(); group = group.next()) {
    disks_[group.value][host.value - 1] = &folder.of(group);
    in_group(group, [&](Oracles& it) { it.booted(id, life, node.node().group(group), folder.of(group)); });
  }
  phases_.started(id, life);
  audit_->booted(host, node);
  store_->booted(id);
  reply_order_->booted(id);
  if (old_cluster_) old_cluster_->booted(host, folder);
  if (disk_growth_) disk_growth_->booted(id, node.node());
  if (!between_) return;
  between_->routing.booted(id);
  between_->vigil.booted(id);
}

void PawlOracles::stepped(const StepSeen<Pawl>& step) {
  store_->stepped(node_of(step.host), step.shown.wall, step.node.groups());
  if (between_) {
    look_at_groups(step);
  } else {
    replies_.clear();
    for (const Answer<Pawl>& answer : step.effects.answer) replies_.push_back(&answer.reply);
    look_at(kFirstGroup, step);
  }
  for (const Answer<Pawl>& answer : step.effects.answer) store_->answered(node_of(step.host), answer.reply);
  responses_->stepped(node_of(step.host), step.node.groups(), step.node.slow_time());
  for (const Answer<Pawl>& answer : step.effects.answer) {
    responses_->answered(answer.reply.client);
    if (cost_) cost_->answered(answer.reply);
    reply_order_->answered(answer.reply, store_->order().state().keys);
  }
  if (old_cluster_)
    old_cluster_->stepped(step.host, step.node.node(), step.shown,
                          WallTime{kWallBegin.ns + findings_->now().ns}, store_->order());
  if (disk_growth_)
    disk_growth_->stepped(node_of(step.host), step.node.node(),
                          step.effects.write ? &step.effects.write->content : nullptr);
  if (precedence_) precedence_->stepped(node_of(step.host), step.node.node());
  if (zone_spread_) zone_spread_->stepped(node_of(step.host), step.node.node());
  const node::Persist* persist = written_by(kFirstGroup, step.effects);
  phases_.stepped(node_of(step.host), step.node.node().group(kFirstGroup), step.node.status().raft, persist);
  mark_stamp(step, persist);
  audit_->stepped(step);
}

void PawlOracles::look_at(GroupId group, const StepSeen<Pawl>& step) {
  const GroupStep& seen = step.node.groups()[group.value];
  const node::Persist* persist = written_by(group, step.effects);
  if (persist != nullptr && persist->log.compact_to) ++compactions_;
  if (persist != nullptr && persist->log.reset_to && !seen.status.is_hollow) {
    ++snapshots_;
    PAWL_SOMETIMES("oracle.snapshot-has-an-open-transaction", seen.status.store.holds > 0);
  }
  if (persist != nullptr && cost_) cost_->wrote(*persist, seen.status.raft);
  if (persist != nullptr && seen.status.raft.role == raft::Role::Leader)
    for (const raft::Entry& entry : persist->log.append) changes_ += entry.members != nullptr ? 1U : 0U;
  groups_[group.value].stepped({.node = node_of(step.host),
                                .life = step.life,
                                .now = step.shown.monotonic,
                                .heard = seen.heard,
                                .machine = step.node.node().group(group),
                                .status = seen.status,
                                .persist = persist,
                                .events = seen.events,
                                .replies = replies_,
                                .wake_at = seen.wake_at,
                                .room_bytes = step.node.room_bytes(),
                                .pulses = step.node.pulses(),
                                .slow_time = step.node.slow_time(),
                                .slow_until = step.node.slow_until(),
                                .follows = step.node.ended_stall()},
                               disks_[group.value]);
  if (seen.is_new) store_->ephemeral().stepped(group, step.node.node().group(group), step.shown.monotonic);
  Oracles& oracles = groups_[group.value];
  store_->committed(group, oracles.logs(), seen.status,
                    [&](const CommittedEntry& it) { oracles.executed(it); });
}

void PawlOracles::look_at_groups(const StepSeen<Pawl>& step) {
  const NodeId id = node_of(step.host);
  Routing& routing = between_->routing;
  for (GroupId group; group.value < groups_.size(); group = group.next()) {
    const GroupStep& seen = step.node.groups()[group.value];
    if (!seen.is_new) continue;
    for (const node::FromClient& input : seen.asked) {
      routing.given(group, input);
      groups_[group.value].asked(id, input);
    }
    replies_.clear();
    for (const node::ClientReply& reply : seen.replies) {
      routing.answered_by(group, reply);
      replies_.push_back(&reply);
    }
    in_group(group, [&](Oracles&) { look_at(group, step); });
  }
  for (const Answer<Pawl>& answer : step.effects.answer) routing.answered(answer.reply);
  routing.stepped(id);
  const GroupsStep all{.node = id,
                       .now = step.shown.monotonic,
                       .machine = step.node.node(),
                       .groups = step.node.groups(),
                       .pulses = step.node.pulses(),
                       .wake_at = step.effects.wake_at,
                       .room_bytes = step.node.room_bytes(),
                       .is_current = step.effects.write && step.effects.write->content.is_current,
                       .has_moved_a_group = step.node.has_moved_a_group(),
                       .slow_until = step.node.slow_until()};
  between_->vigil.stepped(all);
  between_->repose.stepped(all);
  if (probation_) probation_->stepped(all);
  if (!step.node.groups().front().is_new) return;
  std::vector<const raft::Configuration*> committed;
  committed.reserve(groups_.size());
  for (const Oracles& group : groups_) committed.push_back(&group.logs().committed_members());
  between_->farewell.look(committed);
}

void PawlOracles::leaving(HostId host, const Send<Pawl>& sent, const Folder& folder) {
  const std::vector<node::PeerMessage>& parts = sent.message.parts;
  if (cost_) cost_->sent(sent.message.from, parts);
  if (!between_)
    return groups_.front().leaving(node_of(host), sent.message.to, parts, folder.of(kFirstGroup));
  GroupId group;
  for (const node::PeerMessage& part : parts) {
    if (const auto* about = std::get_if<node::About>(&part)) {
      group = about->group;
      PAWL_CHECK(group.value < groups_.size());
      between_->repose.spoke(group);
    } else if (std::holds_alternative<raft::Message>(part)) {
      in_group(group,
               [&](Oracles& it) { it.leaving(node_of(host), sent.message.to, {part}, folder.of(group)); });
    }
  }
}

void PawlOracles::became_durable(HostId host, std::uint64_t number) {
  phases_.became_durable(node_of(host), PersistSeq{number});
}

void PawlOracles::died(HostId host) {
  phases_.died(node_of(host));
  responses_->died(node_of(host));
  if (old_cluster_) old_cluster_->died(host);
}

/// Where there are several groups, their oracles hear of it when the node has brought it to them.
void PawlOracles::asked(HostId host, RequestId request, const PawlRequest& asked) {
  const ClientRef client{request.value};
  responses_->asked(node_of(host), client);
  audit_->asked(asked.content);
  if (precedence_) precedence_->asked();
  if (zone_spread_) zone_spread_->asked();
  if (asked.connection != node::kNoPipeline)
    reply_order_->asked(node_of(host),
                        {client, asked.content, asked.when_not_leader, kNever, asked.connection});
  store_->asked(node_of(host), client, old_cluster_ ? as_modelled(asked.content) : asked.content,
                asked.when_not_leader);
  if (!between_)
    return groups_.front().asked(node_of(host),
                                 {client, asked.content, asked.when_not_leader, kNever, asked.connection});
  // A pipeline holds requests and responses back, and repeats reads. ReplyOrder checks the outcome.
  if (asked.connection == node::kNoPipeline) between_->routing.asked(node_of(host), client, asked.content);
  between_->repose.asked();
}

void PawlOracles::judge_end() const {
  if (between_) between_->repose.judge();
  if (precedence_) precedence_->judge();
  if (zone_spread_) zone_spread_->judge();
  if (cost_) cost_->judge();
}

/// A code that no node ever gives to a client is judged by no oracle. Without a default, so that none is left
/// out.
void PawlOracles::answered(HostId, const Answer<Pawl>& answer) {
  if (answer.reply.outcome) return;
  switch (answer.reply.outcome.error().code) {
    case ErrorCode::InvalidArgument: PAWL_SOMETIMES("answer.invalid-argument"); break;
    case ErrorCode::NotFound: PAWL_SOMETIMES("answer.not-found"); break;
    case ErrorCode::AlreadyExists: PAWL_SOMETIMES("answer.already-exists"); break;
    case ErrorCode::Exhausted: PAWL_SOMETIMES("answer.exhausted"); break;
    case ErrorCode::KeyReused: PAWL_SOMETIMES("answer.key-reused"); break;
    case ErrorCode::KeyExpired: PAWL_SOMETIMES("answer.key-expired"); break;
    case ErrorCode::KeyFromFuture: PAWL_SOMETIMES("answer.key-from-future"); break;
    case ErrorCode::KeysFull: PAWL_SOMETIMES("answer.keys-full"); break;
    case ErrorCode::NotLeader: PAWL_SOMETIMES("answer.not-leader"); break;
    case ErrorCode::Overloaded: PAWL_SOMETIMES("answer.overloaded"); break;
    case ErrorCode::ShuttingDown: PAWL_SOMETIMES("answer.shutting-down"); break;
    case ErrorCode::LeadershipLost: PAWL_SOMETIMES("answer.leadership-lost"); break;
    case ErrorCode::TimedOut: PAWL_SOMETIMES("answer.timed-out"); break;
    case ErrorCode::Conflict: PAWL_SOMETIMES("answer.conflict"); break;
    case ErrorCode::LockHeld: PAWL_SOMETIMES("answer.lock-held"); break;
    case ErrorCode::Fenced: PAWL_SOMETIMES("answer.fenced"); break;
    case ErrorCode::AlreadyDone: PAWL_SOMETIMES("answer.already-done"); break;
    case ErrorCode::Compacted: PAWL_SOMETIMES("answer.compacted"); break;
    case ErrorCode::FutureRevision: PAWL_SOMETIMES("answer.future-revision"); break;
    case ErrorCode::WrongType: PAWL_SOMETIMES("answer.wrong-type"); break;
    case ErrorCode::QuotaExceeded: PAWL_SOMETIMES("answer.quota-exceeded"); break;
    // StoreOracle knows whether the request has met an import.
    case ErrorCode::Unsupported: break;
    case ErrorCode::Unauthenticated:
    case ErrorCode::PermissionDenied:
    case ErrorCode::ScriptFailed:
      findings_->violated(oracle::kSerializable, fmt::format("no simulated request should fail with {}",
                                                             name(answer.reply.outcome.error().code)));
  }
}

}  // namespace pawl::sim
