#include "core/node/group/query_responder.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/machine/commit/operations.h"

namespace pawl::node {

void QueryResponder::answer(WaitingQuery query, const Leases& leases, StepContext& ctx) {
  if (ctx.state.machine().must_log(query.query)) {
    PAWL_SOMETIMES("commit.read-goes-through-the-log");
    const WhenNotLeader when = query.waiter.peer == kNobody ? WhenNotLeader::Forward : WhenNotLeader::Refuse;
    ctx.logged_reads.emplace_back(query.waiter,
                                  commit::request({}, {commit::LoggedRead{std::move(query.query)}}), when,
                                  ctx.raft.term());
    return;
  }
  const Instant now = ctx.now.monotonic;
  machine::Outcome outcome = leases.evaluate(query.query, ctx);
  auto news = machine::StateMachine::awaited(query.query, outcome);
  const Waiter& waiter = query.waiter;
  if (!news || ctx.lifecycle.is_retiring) return ctx.respond(waiter, std::move(outcome));
  PAWL_SOMETIMES("node.leader-keeps-who-waits-at-a-bystander", ctx.raft.members().is_bystander(waiter.peer));
  if (waiter.peer == kNobody || ctx.raft.members().is_bystander(waiter.peer)) {
    return parked_.add(now + ctx.options.await_max, *std::move(news),
                       {waiter, std::move(query.query), std::move(outcome), ctx.state.index()});
  }
  parked_elsewhere_until_ = now + ctx.options.await_max * 2;
  ctx.mail_to(waiter.peer)
      .emplace_back(std::in_place_type<ForwardedOutcome>, waiter.forwarded_id, waiter.forwarded_life,
                    std::move(outcome), ctx.state.index());
}

void QueryResponder::relay(const ForwardedOut::Unanswered& request, ForwardedOutcome& response,
                           const Leases& leases, StepContext& ctx) {
  const auto* query = std::get_if<machine::Query>(&request.content);
  // Ignore an index that no log can reach.
  const bool may_wait = query != nullptr && machine::may_wait(*query) && response.as_of > LogIndex{} &&
                        response.as_of.value <= kNumberMax;
  if (may_wait) {
    // The local state may be newer than the leader's response.
    PAWL_SOMETIMES("node.follower-is-behind-what-it-is-told-of-a-lock", ctx.state.index() < response.as_of);
    if (ctx.has_applied(response.as_of.next())) response.outcome = leases.evaluate(*query, ctx);
    if (auto news = machine::StateMachine::awaited(*query, response.outcome)) {
      if (std::holds_alternative<machine::StoreOperation>(*query) &&
          parked_.count() >= ctx.options.waiting_count_max)
        return ctx.refuse({.client = request.client}, ErrorCode::Overloaded,
                          "too many pending requests; retry later");
      PAWL_SOMETIMES("node.follower-keeps-who-waits-for-a-lock");
      return parked_.add(
          ctx.now.monotonic + ctx.options.await_max, *std::move(news),
          {Waiter{.client = request.client}, *query, std::move(response.outcome), response.as_of});
    }
  }
  ctx.respond(Waiter{.client = request.client}, std::move(response.outcome));
}

void QueryResponder::answer_due(AppliedState& state, const Leases& leases, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  for (const machine::LockNews& news : state.take_lock_changes()) {
    // Otherwise followers would learn of the commit only with the next heartbeat.
    if (ctx.raft.is_leader() && now < parked_elsewhere_until_) must_broadcast_ = true;
    std::vector<Awaiting::Kept> kept = parked_.take(news, ctx.state.index());
    PAWL_SOMETIMES("node.tells-who-waits-that-its-turn-has-come", news.token != 0 && !kept.empty());
    PAWL_SOMETIMES("node.tells-who-watches-that-another-holds-the-lock", news.token == 0 && !kept.empty());
    answer_parked(std::move(kept), leases, ctx);
  }
  if (ctx.lifecycle.is_retiring) answer_parked(parked_.take_all(), leases, ctx);
  while (parked_.next_deadline() <= now) {
    PAWL_SOMETIMES("node.tells-who-waits-that-it-still-waits");
    answer_parked(parked_.take_due(now), leases, ctx);
  }
}

void QueryResponder::answer_all(const Leases& leases, StepContext& ctx) {
  answer_parked(parked_.take_all(), leases, ctx);
}

void QueryResponder::broadcast_commit_if_requested(StepContext& ctx) {
  if (std::exchange(must_broadcast_, false) && ctx.raft.is_leader()) ctx.raft.call_roll();
}

Instant QueryResponder::wake_at(Instant now) const {
  return std::min(parked_.next_deadline(), must_broadcast_ ? now + microseconds(1) : kNever);
}

void QueryResponder::answer_parked(std::vector<Awaiting::Kept> kept, const Leases& leases, StepContext& ctx) {
  for (Awaiting::Kept& it : kept) {
    if (ctx.has_applied(it.as_of)) it.outcome = leases.evaluate(it.query, ctx);
    ctx.respond(it.waiter, std::move(it.outcome));
  }
}

}  // namespace pawl::node
