#include "core/node/group/forwarder.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/marks.h"
#include "core/node/read_limits.h"

namespace pawl::node {

void Forwarder::forward(Arrival& arrival, const raft::Status& status, const Backlog& backlog,
                        StepContext& ctx) {
  const bool can_forward = arrival.when_not_leader == WhenNotLeader::Forward && status.leader != kNobody &&
                           arrival.waiter.peer == kNobody;
  if (!can_forward) {
    PAWL_SOMETIMES("node.refuses-and-names-the-leader", status.leader != kNobody);
    PAWL_SOMETIMES("node.refuses-and-knows-no-leader", status.leader == kNobody);
    PAWL_SOMETIMES("node.refuses-to-forward-what-was-forwarded", arrival.waiter.peer != kNobody);
    PAWL_SOMETIMES("node.cannot-forward-without-a-leader",
                   arrival.when_not_leader == WhenNotLeader::Forward && status.leader == kNobody);
    ctx.refuse(arrival.waiter, ErrorCode::NotLeader, "this node is not the leader; try another node");
    return;
  }
  // Validate here: encoding can make an invalid request valid, because an omitted 0 decodes as 1.
  const machine::RequestLimits limits = limits_outside_log(arrival.content, ctx.options.request_limits);
  const auto valid =
      std::visit([&](const auto& it) { return machine::validate(it, limits); }, arrival.content);
  if (!valid) {
    PAWL_SOMETIMES("node.does-not-forward-what-is-invalid");
    ctx.respond(arrival.waiter, std::unexpected(valid.error()));
    return;
  }
  if (backlog.count() >= ctx.options.waiting_count_max ||
      backlog.forwarded_bytes() + bytes_of(arrival.content) > ctx.options.waiting_bytes_max) {
    PAWL_SOMETIMES("node.refuses-to-forward-too-many-wait");
    ++ctx.refused;
    ctx.refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
    return;
  }
  PAWL_SOMETIMES("node.forwards-a-query", std::holds_alternative<machine::Query>(arrival.content));
  PAWL_SOMETIMES("node.forwards-a-request", std::holds_alternative<machine::Request>(arrival.content));
  std::vector<PeerMessage>& mail = ctx.mail_to(status.leader);
  // The remaining arrivals and one Raft response usually go to the same peer.
  mail.reserve(ctx.arrivals.size() + 1);
  const Instant now = ctx.now.monotonic;
  mail.emplace_back(outgoing_.begin(now, std::min(now, arrival.since), arrival.waiter.client, status.leader,
                                    status.term, std::move(arrival.content), arrival.deadline));
  std::get<ForwardedRequest>(mail.back()).connection = arrival.connection;
}

void Forwarder::on_request(ForwardedRequest& request, NodeId from, const LeaderTracker& leader,
                           StepContext& ctx) {
  if (!incoming_.accept(ctx.raft.term(), from, request)) return;
  const Waiter waiter{.client = {}, .peer = from, .forwarded_id = request.id, .forwarded_life = request.life};
  const bool is_query = std::holds_alternative<machine::Query>(request.content);
  if (leader.last_known() != std::pair{ctx.options.raft.self, request.term} && !is_query) {
    // An earlier process led that term and may have accepted a duplicate that a restored data directory does
    // not record.
    PAWL_SOMETIMES("node.forwarded-request-finds-a-later-life");
    return ctx.refuse(waiter, ErrorCode::LeadershipLost,
                      "the leader restarted; the request may have taken effect");
  }
  ctx.arrivals.emplace_back(waiter, std::move(request.content), WhenNotLeader::Refuse, ctx.raft.term(),
                            kNever, kNever, request.connection);
}

void Forwarder::on_response(ForwardedOutcome& response, QueryResponder& queries, const Leases& leases,
                            StepContext& ctx) {
  if (!ctx.raft.is_hollow() && outgoing_.puts_off(response)) {
    ctx.leader_stepped_down = true;
    return;
  }
  const auto request = outgoing_.finish(response);
  if (!request) return;
  queries.relay(*request, response, leases, ctx);
}

void Forwarder::on_applied(const Command& command, std::vector<machine::Outcome>& outcomes,
                           QueryResponder& queries, const Leases& leases, StepContext& ctx) {
  for (const Origin& origin : command.origins) {
    if (origin.node != ctx.options.raft.self || origin.life != ctx.options.life) continue;
    outgoing_.note_done(origin.first_id + origin.count - 1);
    for (std::uint32_t i = 0; i < origin.count && outgoing_.waiting_count() > 0; ++i) {
      if (!outgoing_.waits_for(origin.first_id + i)) continue;
      PAWL_SOMETIMES("node.forwarded-request-is-found-in-the-log");
      ForwardedOutcome found{origin.first_id + i, ctx.options.life, std::move(outcomes[origin.position + i])};
      found.read_number = ReadStamp::kUnordered;
      on_response(found, queries, leases, ctx);
    }
  }
}

void Forwarder::on_new_leader(const StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  outgoing_.hasten(now + std::max(ctx.options.raft.heartbeat_interval, log_timeout(ctx)));
}

void Forwarder::shorten_timeouts(const StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  for (const NodeId peer : ctx.disconnected) outgoing_.miss(peer, now + log_timeout(ctx));
  if (ctx.leader_stepped_down) outgoing_.hasten(now + log_timeout(ctx));
}

std::vector<Arrival> Forwarder::take_retries(Term term, StepContext& ctx) {
  std::vector<Arrival> again;
  for (ForwardedOut::Unanswered& it : outgoing_.take_all_before(term, ctx.now.monotonic)) {
    if (it.known != ForwardedOut::Known::MayGoAgain) {
      fail(it, ctx);
      continue;
    }
    PAWL_SOMETIMES("node.forwarded-request-goes-again", std::holds_alternative<machine::Request>(it.content));
    PAWL_SOMETIMES("node.forwarded-query-goes-again", std::holds_alternative<machine::Query>(it.content));
    PAWL_SOMETIMES("node.forwarded-request-is-done-by-who-brought-it", ctx.raft.is_leader());
    again.emplace_back(Waiter{.client = it.client}, std::move(it.content), WhenNotLeader::Forward, Term{},
                       it.since, it.client_deadline);
  }
  return again;
}

void Forwarder::fail_expired(StepContext& ctx) {
  if (outgoing_.next_deadline() <= ctx.now.monotonic) {
    for (const auto& expired : outgoing_.take_expired(ctx.now.monotonic)) fail(expired, ctx);
  }
}

bool Forwarder::may_retry(const raft::Status& status, const StepContext& ctx) const {
  return outgoing_.has_any_before(status.term) && status.leader != kNobody && !ctx.raft.is_hollow() &&
         !ctx.lifecycle.is_retiring;
}

Duration Forwarder::log_timeout(const StepContext& ctx) {
  return ctx.raft.is_hollow() ? Duration{} : ctx.options.raft.election_timeout * 2;
}

void Forwarder::fail(const ForwardedOut::Unanswered& forwarded, StepContext& ctx) {
  using Known = ForwardedOut::Known;
  const Waiter waiter{.client = forwarded.client};
  const bool is_query = std::holds_alternative<machine::Query>(forwarded.content);
  if (forwarded.known == Known::Nothing) {
    PAWL_SOMETIMES("node.forwarded-request-times-out");
    ctx.refuse(waiter, ErrorCode::TimedOut,
               "the leader did not respond in time; a write may have taken effect");
  } else if (forwarded.known == Known::NotDone || is_query) {
    PAWL_SOMETIMES("node.forwarded-query-loses-its-leader", is_query);
    ctx.refuse(waiter, ErrorCode::NotLeader, "the leader is unreachable; try again");
  } else {
    PAWL_SOMETIMES("node.forwarded-request-loses-its-leader");
    ctx.refuse(waiter, ErrorCode::LeadershipLost,
               "the leader is unreachable; the request may have taken effect");
  }
}

}  // namespace pawl::node
