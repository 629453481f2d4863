#include "sim/pawl/oracle/answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/member_id.h"
#include "core/base/overloaded.h"
#include "core/base/tunable.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/quotas.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"

namespace pawl::sim {
namespace {

/// Of all that the request says, its kind included.
Digest digest_of(const machine::Request& request) {
  Hasher hasher;
  hasher.add(std::uint64_t{request.key.has_value()}).add(request.key ? std::string_view(*request.key) : "");
  if (request.guard) hasher.add(std::string_view(request.guard->lock)).add(request.guard->token);
  hasher.add(std::uint64_t{request.operation.index()});
  std::visit(Overloaded{[&](const machine::SequenceCreate& it) {
                          hasher.add(it.name).add(it.parameters.initial).add(it.parameters.increment);
                          hasher.add(it.parameters.min).add(it.parameters.max);
                          hasher.add(std::uint64_t{it.parameters.cycle});
                          hasher.add(std::uint64_t{it.parameters.follows_clock});
                        },
                        [&](const machine::SequenceReserve& it) {
                          hasher.add(it.name).add(it.count).add(static_cast<std::uint64_t>(it.on_missing));
                        },
                        [&](const machine::SequenceDelete& it) { hasher.add(it.name); },
                        // The rest is told apart by what the rows are told apart by, too.
                        [&](const auto&) {
                          hasher.add(machine::sequence_name(request.operation));
                          hasher.add(machine::fingerprint(request));
                        }},
             request.operation);
  return hasher.finish();
}

/// Codes that the objects themselves decide; the others are about the way to them.
bool is_of_objects(const machine::Outcome& outcome) {
  if (outcome) return true;
  switch (outcome.error().code) {
    case ErrorCode::NotFound:
    case ErrorCode::AlreadyExists:
    case ErrorCode::Exhausted:
    case ErrorCode::Conflict:
    case ErrorCode::LockHeld:
    case ErrorCode::Fenced:
    case ErrorCode::AlreadyDone:
    case ErrorCode::KeyReused:
    case ErrorCode::KeyExpired:
    case ErrorCode::KeyFromFuture:
    case ErrorCode::KeysFull: return true;
    default: return false;
  }
}

/// What a leader may look up instead of writing down the renewal; none: it must write the request.
std::optional<machine::Query> looked_up_for(const machine::Request& request) {
  const auto* renew = std::get_if<machine::LockRenew>(&request.operation);
  if (renew == nullptr || request.key || renew->owner) return std::nullopt;
  return machine::LockAwait{.name = renew->name, .token = renew->token};
}

/// What a wrong answer is about: which kind of request got which kind of answer. Its owners, keys and steps
/// are for a minimiser to leave out.
std::string kinds_of(const node::Ask& ask, const machine::Outcome& outcome) {
  const auto* request = std::get_if<machine::Request>(&ask);
  return fmt::format("{} {}, {} {}", request != nullptr ? "request" : "query",
                     request != nullptr ? request->operation.index() : std::get<machine::Query>(ask).index(),
                     outcome ? "answer" : "error",
                     outcome ? outcome->index() : static_cast<std::size_t>(outcome.error().code));
}

/// Only leaders say so, when nobody has renewed a lock. Whoever still held it will notice.
bool is_of_a_leader(const machine::Request& request) {
  const auto* release = std::get_if<machine::LockRelease>(&request.operation);
  return release != nullptr && release->is_over;
}

/// The usage from which a group may refuse requests. A pooled limit varies, but not below the group's
/// minimum.
std::uint64_t limit_of(std::uint64_t node::Resources::* resource, const node::Options& options,
                       const NodeStep& step) {
  if (!options.group_minimum) return node::limits_in(options).*resource;
  return std::max(step.machine.limits().*resource, *options.group_minimum.*resource);
}

}  // namespace

Answers::Answers(std::uint32_t nodes, GroupId group, const node::Options& options, const Beginning& beginning,
                 Findings& findings)
    : findings_(&findings),
      options_(options),
      model_(group, beginning, options.locks_under_one_max),
      seen_(nodes + 1) {}

Answers::Content& Answers::content_of(const machine::Request& request) {
  const Digest digest = digest_of(request);
  return contents_[digest.low % contents_.size()][digest];
}

void Answers::asked(NodeId node, const node::FromClient& input, const LogBook& logs) {
  Attempt attempt{.node = node,
                  .since = logs.committed_last(),
                  .ask = input.content,
                  .forwards = input.when_not_leader == node::WhenNotLeader::Forward,
                  .step = seen_[node.value].steps,
                  .arrived = steps_};
  attempt.is_valid =
      std::visit([&](const auto& it) { return model::is_valid(it, options_.request_limits); }, input.content);
  if (const auto* request = std::get_if<machine::Request>(&input.content)) {
    attempt.content = &content_of(*request);
    ++attempt.content->attempts;
    attempt.content->waiting_since.push_back(attempt.since);
  }
  waiting_.insert_or_assign(input.client, std::move(attempt));
}

void Answers::booted(NodeId node, const node::Status& status) {
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    if (at->second.node == node) {
      leave(at->second);
      at = waiting_.erase(at);
    } else {
      ++at;
    }
  }
  const std::uint64_t steps = seen_[node.value].steps;
  seen_[node.value] = {.steps = steps, .term = status.raft.term, .leader = status.raft.leader};
}

void Answers::committed(const LogBook& logs, const std::function<void(const CommittedEntry&)>& observe) {
  if (model_.applied() == logs.committed_last()) return;
  // It only frees memory, and looks at all who wait: now and then is enough.
  constexpr std::uint64_t kTidyEvery = 16;
  if (model_.applied().value / kTidyEvery != logs.committed_last().value / kTidyEvery) {
    LogIndex oldest = model_.applied();
    for (const auto& [client, attempt] : waiting_) oldest = std::min(oldest, attempt.since);
    model_.keep_from(oldest);
  }
  while (model_.applied() < logs.committed_last()) {
    const LogIndex index = model_.applied().next();
    const Command* command = logs.committed_command(index);
    if (command == nullptr) {
      model_.skip(index);
      continue;
    }
    const std::vector<machine::Request> requests = command->requests.unpack();
    auto outcomes =
        model_.apply({model_.group(), index, command->now, command->wall, command->retention,
                      command->is_one_clock, command->outage,
                      command->rules.level >= kIsolationLevel ? std::optional(command->wall) : std::nullopt},
                     requests);
    if (observe) observe({index, requests, outcomes, model_.holder_changes()});
    for (std::size_t i = 0; i < outcomes.size(); ++i) account(index, requests[i], std::move(outcomes[i]));
  }
}

void Answers::account(LogIndex index, const machine::Request& request, machine::Outcome&& outcome) {
  if (!model::is_valid(request, options_.request_limits))
    findings_->violated(oracle::kModel, fmt::format("entry {} contains an invalid request: {}", index.value,
                                                    to_text(node::Ask(request))));
  if (is_of_a_leader(request)) return;
  Content& content = content_of(request);
  ++content.committed;
  if (!content.waiting_since.empty()) content.fates.push_back({index, std::move(outcome)});
  check_count(content, request);
}

void Answers::check_count(const Content& content, const machine::Request& request) {
  if (content.committed + content.refused <= content.attempts) return;
  findings_->violated(
      oracle::kRefused,
      fmt::format("{}: committed {} times and definitely refused {} times, but sent only {} times",
                  to_text(node::Ask(request)), content.committed, content.refused, content.attempts));
}

void Answers::stepped(const NodeStep& step) {
  has_any_node_retired_ = has_any_node_retired_ || step.status.is_retiring;
  ++steps_;
  if (!waiting_.empty()) note_shortages(step);
  for (const node::ClientReply* reply : step.replies) judge(step, *reply);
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

void Answers::judge(const NodeStep& step, const node::ClientReply& reply) {
  const auto found = waiting_.find(reply.client);
  if (found == waiting_.end() || found->second.node != step.node)
    return findings_->violated(oracle::kModel,
                               fmt::format("node {} sent a response that matches no pending request: {}",
                                           step.node.value, to_text(reply.outcome)));
  ++judged_;
  const Attempt attempt = std::move(found->second);
  waiting_.erase(found);
  if (!is_of_objects(reply.outcome))
    judge_refusal(step, attempt, reply);
  else if (!attempt.is_valid)
    wrong(oracle::kModel, attempt, reply.outcome, "the request is malformed");
  else if (attempt.content != nullptr)
    judge_done(attempt, reply.outcome);
  else
    judge_query(attempt, reply.outcome);
  leave(attempt);
}

void Answers::judge_done(const Attempt& attempt, const machine::Outcome& outcome) {
  const auto& request = std::get<machine::Request>(attempt.ask);
  const bool has_key = request.key.has_value();
  const Fate* other = nullptr;
  for (Fate& fate : attempt.content->fates) {
    if (fate.index <= attempt.since || (fate.is_told && !has_key)) continue;
    if (model::is_same(fate.outcome, outcome)) {
      fate.is_told = true;
      return;
    }
    other = &fate;
  }
  const auto looked_up = looked_up_for(request);
  if (looked_up && was_true(attempt, *looked_up, outcome)) return;
  wrong(oracle::kModel, attempt, outcome,
        other == nullptr ? std::string("no entry committed since its arrival contains the request")
                         : fmt::format("the model's result for entry {} is: {}", other->index.value,
                                       to_text(other->outcome)));
}

/// At some index between the question and its answer.
bool Answers::was_true(const Attempt& attempt, const machine::Query& query,
                       const machine::Outcome& outcome) const {
  for (LogIndex at = model_.applied();; at = at.previous()) {
    if (model::is_same(model_.query(query, at), outcome)) return true;
    if (at <= attempt.since) return false;
  }
}

void Answers::judge_query(const Attempt& attempt, const machine::Outcome& outcome) {
  const auto& query = std::get<machine::Query>(attempt.ask);
  if (was_true(attempt, query, outcome)) return;
  wrong(oracle::kModel, attempt, outcome,
        fmt::format("the model gives that result at no index from {} to {}; its current result is: {}",
                    attempt.since.value, model_.applied().value,
                    to_text(model_.query(query, model_.applied()))));
}

void Answers::judge_refusal(const NodeStep& step, const Attempt& attempt, const node::ClientReply& reply) {
  const ErrorCode code = reply.outcome.error().code;
  switch (code) {
    case ErrorCode::InvalidArgument:
      if (attempt.is_valid) wrong(oracle::kModel, attempt, reply.outcome, "the request is valid");
      break;
    case ErrorCode::Overloaded:
      if (!has_met_shortage(attempt))
        wrong(oracle::kModel, attempt, reply.outcome,
              fmt::format(
                  "no limit has been reached: {} requests waited before the step and {} after it, of {}",
                  seen_[step.node.value].waiting_requests, step.status.waiting_requests,
                  limit_of(&node::Resources::waiting_requests, options_, step)));
      break;
    case ErrorCode::ShuttingDown:
      if (!step.status.is_retiring && !(attempt.forwards && has_any_node_retired_))
        wrong(oracle::kModel, attempt, reply.outcome, "the node is not shutting down");
      break;
    case ErrorCode::NotLeader: judge_guidance(step, attempt, reply); break;
    default: break;
  }
  if (attempt.content == nullptr || certainty(code) != Certainty::DidNotHappen) return;
  ++attempt.content->refused;
  check_count(*attempt.content, std::get<machine::Request>(attempt.ask));
}

void Answers::judge_guidance(const NodeStep& step, const Attempt& attempt, const node::ClientReply& reply) {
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
bool Answers::may_be_full(const NodeStep& step) const {
  const Seen& before = seen_[step.node.value];
  constexpr std::uint64_t kRequestBytesMax = 4096;
  const auto served = std::ranges::count_if(
      step.replies, [](const node::ClientReply* it) { return is_of_objects(it->outcome); });
  const std::uint64_t most =
      before.waiting_requests + step.status.waiting_requests + static_cast<std::uint64_t>(served);
  return most >= limit_of(&node::Resources::waiting_requests, options_, step) ||
         most >= tunable::value_of("limit.requests-held-for-an-election") ||
         before.waiting_bytes + step.status.waiting_bytes + before.forwarded_bytes +
                 step.status.forwarded_bytes + kRequestBytesMax >
             limit_of(&node::Resources::waiting_bytes, options_, step);
}

/// Memory can have been short before the step or after it.
void Answers::note_shortages(const NodeStep& step) {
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
}

/// A forwarded request may have been refused by any node since it arrived; another one only in this step.
bool Answers::has_met_shortage(const Attempt& attempt) const {
  const std::uint64_t since = attempt.forwards ? attempt.arrived : steps_ - 1;
  if (shortages_.queue_or_disk > since) return true;
  const auto* request = std::get_if<machine::Request>(&attempt.ask);
  if (request == nullptr) return false;
  const auto* renew = std::get_if<machine::LockRenew>(&request->operation);
  const bool claims = may_add_claim(request->operation) || (renew != nullptr && renew->owner);
  return (claims && shortages_.locks > since) ||
         (may_add_sequence(request->operation) && shortages_.sequences > since);
}

void Answers::leave(const Attempt& attempt) {
  if (attempt.content == nullptr) return;
  std::vector<LogIndex>& waiting = attempt.content->waiting_since;
  waiting.erase(std::find(waiting.begin(), waiting.end(), attempt.since));
  std::vector<Fate>& fates = attempt.content->fates;
  if (waiting.empty()) return fates.clear();
  const LogIndex oldest = *std::min_element(waiting.begin(), waiting.end());
  const bool has_key = std::get<machine::Request>(attempt.ask).key.has_value();
  std::erase_if(fates, [&](const Fate& fate) { return fate.index <= oldest || (fate.is_told && !has_key); });
}

void Answers::wrong(std::string_view oracle, const Attempt& attempt, const machine::Outcome& outcome,
                    std::string_view why) {
  findings_->violated(oracle,
                      fmt::format("node {} responded to {} with {}; {}", attempt.node.value,
                                  to_text(attempt.ask), to_text(outcome), why),
                      kinds_of(attempt.ask, outcome));
}

}  // namespace pawl::sim
