#include "sim/pawl/oracle/refusal_causes.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/member_id.h"
#include "core/base/tunable.h"
#include "sim/pawl/oracle/quotas.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"

namespace pawl::sim {
namespace {

/// Whether the request has waited, and left room for another one in this step.
bool was_served(const machine::Outcome& outcome) {
  if (outcome) return true;
  const ErrorCode code = outcome.error().code;
  return code != ErrorCode::Overloaded && code != ErrorCode::InvalidArgument &&
         code != ErrorCode::NotLeader && code != ErrorCode::ShuttingDown;
}

/// The usage from which a group may refuse requests. A pooled limit varies, but not below the group's
/// minimum.
std::uint64_t limit_of(std::uint64_t node::Resources::* resource, const node::Options& options,
                       const NodeStep& step) {
  if (!options.group_minimum) return node::limits_in(options).*resource;
  return std::max(step.machine.limits().*resource, *options.group_minimum.*resource);
}

}  // namespace

void RefusalCauses::asked(NodeId node, const node::FromClient& input) {
  waiting_.insert_or_assign(input.client,
                            Attempt{.node = node,
                                    .ask = input.content,
                                    .forwards = input.when_not_leader == node::WhenNotLeader::Forward,
                                    .step = seen_[node.value].steps,
                                    .arrived = steps_});
}

void RefusalCauses::booted(NodeId node, const node::Status& status) {
  std::erase_if(waiting_, [&](const auto& it) { return it.second.node == node; });
  const std::uint64_t steps = seen_[node.value].steps;
  seen_[node.value] = {.steps = steps, .term = status.raft.term, .leader = status.raft.leader};
}

void RefusalCauses::stepped(const NodeStep& step) {
  has_any_node_retired_ = has_any_node_retired_ || step.status.is_retiring;
  ++steps_;
  if (!waiting_.empty()) note_shortages(step);
  for (const node::ClientReply* reply : step.replies) {
    // The coordinators of two nodes can use the same reference.
    const auto attempt = waiting_.find(reply->client);
    if (attempt == waiting_.end() || attempt->second.node != step.node) continue;
    if (!reply->outcome) judge_refusal(step, attempt->second, *reply);
    waiting_.erase(attempt);
  }
  const std::uint64_t steps = seen_[step.node.value].steps + 1;
  seen_[step.node.value] = {.steps = steps,
                            .term = step.status.raft.term,
                            .leader = step.status.raft.leader,
                            .waiting_requests = step.status.waiting_requests,
                            .waiting_bytes = step.status.waiting_bytes,
                            .forwarded_bytes = step.status.forwarded_bytes,
                            .lock_bytes = step.machine.machine().locks().bytes(),
                            .sequence_bytes = step.machine.machine().sequence_bytes()};
}

void RefusalCauses::judge_refusal(const NodeStep& step, const Attempt& attempt,
                                  const node::ClientReply& reply) {
  switch (reply.outcome.error().code) {
    case ErrorCode::Overloaded:
      if (knows_all_limits_ && !has_met_shortage(attempt))
        wrong(oracle::kRefused, attempt, reply.outcome,
              fmt::format(
                  "no limit has been reached: {} requests waited before the step and {} after it, of {}",
                  seen_[step.node.value].waiting_requests, step.status.waiting_requests,
                  limit_of(&node::Resources::waiting_requests, options_, step)));
      break;
    case ErrorCode::ShuttingDown:
      if (!step.status.is_retiring && !(attempt.forwards && has_any_node_retired_))
        wrong(oracle::kRefused, attempt, reply.outcome, "the node is not shutting down");
      break;
    case ErrorCode::NotLeader: judge_guidance(step, attempt, reply); break;
    default: break;
  }
}

void RefusalCauses::judge_guidance(const NodeStep& step, const Attempt& attempt,
                                   const node::ClientReply& reply) {
  const Seen& before = seen_[step.node.value];
  const NodeId leader = step.status.raft.leader;
  // What comes with this very step was brought to nobody yet: the refusal is this node's own.
  const bool knows_leader =
      leader != kNobody && before.leader == leader && before.term == step.status.raft.term;
  if (!knows_leader || attempt.step != before.steps) return;
  if (reply.leader != node_of(leader))
    wrong(oracle::kGuidance, attempt, reply.outcome,
          fmt::format("the response does not name leader {}", leader.value));
  if (attempt.forwards && node_of(leader) != step.node)
    wrong(oracle::kGuidance, attempt, reply.outcome,
          fmt::format("the request should have been forwarded to leader {}", leader.value));
}

/// Whether a limit can have been reached within the step. Whatever waited at some moment of it waited before
/// it, waits after it, or was served in it.
bool RefusalCauses::may_be_full(const NodeStep& step) const {
  const Seen& before = seen_[step.node.value];
  constexpr std::uint64_t kRequestBytesMax = 4096;
  const auto served = std::ranges::count_if(
      step.replies, [](const node::ClientReply* it) { return was_served(it->outcome); });
  const std::uint64_t most =
      before.waiting_requests + step.status.waiting_requests + static_cast<std::uint64_t>(served);
  return most >= limit_of(&node::Resources::waiting_requests, options_, step) ||
         most >= tunable::value_of("limit.requests-held-for-an-election") ||
         before.waiting_bytes + step.status.waiting_bytes + before.forwarded_bytes +
                 step.status.forwarded_bytes + kRequestBytesMax >
             limit_of(&node::Resources::waiting_bytes, options_, step);
}

/// Memory can have been short before the step or after it.
void RefusalCauses::note_shortages(const NodeStep& step) {
  const Seen& before = seen_[step.node.value];
  const machine::StateMachine& now = step.machine.machine();
  const auto is_short = [&](std::uint64_t node::Resources::* resource, std::uint64_t used) {
    return used >= limit_of(resource, options_, step);
  };
  if (step.status.disk_is_full || step.status.disk_is_behind || may_be_full(step))
    shortages_.queue_or_disk = steps_;
  if (is_short(&node::Resources::lock_bytes, std::max(before.lock_bytes, now.locks().bytes())))
    shortages_.locks = steps_;
  if (is_short(&node::Resources::sequence_bytes, std::max(before.sequence_bytes, now.sequence_bytes())))
    shortages_.sequences = steps_;
  if (step.status.store.holds > 0) shortages_.holds = steps_;
}

/// A forwarded request may have been refused by any node since it arrived; another one only in this step.
bool RefusalCauses::has_met_shortage(const Attempt& attempt) const {
  const std::uint64_t since = attempt.forwards ? attempt.arrived : steps_ - 1;
  if (shortages_.queue_or_disk > since || shortages_.holds > attempt.arrived) return true;
  const auto* request = std::get_if<machine::Request>(&attempt.ask);
  if (request == nullptr) return false;
  const auto* renew = std::get_if<machine::LockRenew>(&request->operation);
  const bool claims = may_add_claim(request->operation) || (renew != nullptr && renew->owner);
  return (claims && shortages_.locks > since) ||
         (may_add_sequence(request->operation) && shortages_.sequences > since);
}

void RefusalCauses::wrong(std::string_view oracle, const Attempt& attempt, const machine::Outcome& outcome,
                          std::string_view why) {
  findings_->violated(oracle,
                      fmt::format("node {} responded to {} with {}; {}", attempt.node.value,
                                  to_text(attempt.ask), to_text(outcome), why),
                      std::string(name(outcome.error().code)));
}

}  // namespace pawl::sim
