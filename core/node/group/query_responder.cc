#include "core/node/group/query_responder.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/probe.h"
#include "core/machine/commit/value_cost.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/needed_values.h"
#include "core/node/group/timekeeper.h"
#include "core/node/group/value_loader.h"

namespace pawl::node {

namespace {

/// Transactions can follow each other on the keys of a range without a gap. The log then gives the read a
/// turn.
const tunable::Limit kHoldsPerRead({"limit.holds-per-read", 3, 0, 1});

const commit::Probe* probe_in(const WaitingQuery& query) {
  return query.message ? std::get_if<commit::Probe>(&query.message->value) : nullptr;
}

std::uint64_t hold_before(const WaitingQuery& query, const machine::StateMachine& state) {
  if (!query.message) return state.hold_before(query.query);
  const commit::Probe* probe = probe_in(query);
  if (probe == nullptr || !state.ledger().has_holds()) return 0;
  return state.ledger().writer_of(state.ledger().footprint(commit::Prepare{.part = probe->part}));
}

bool visits_ranges(const WaitingQuery& query) {
  if (!query.message) return commit::has_ranges(query.query);
  return commit::has_ranges(machine::Request{{}, machine::CommitOperation{{}, query.message}});
}

machine::Request transaction_in(const WaitingQuery& query) { return {{}, *probe_in(query)->part}; }

bool needs_cold_values(const WaitingQuery& query, const machine::StateMachine& state) {
  if (!query.is_transaction || state.keys().usage().evictable_bytes == 0) return false;
  store::NeededValues needed;
  needed.add(state, transaction_in(query));
  return std::ranges::any_of(needed.values(), [](const auto& it) { return it.second.is_cold(); });
}

machine::Outcome answer_message(const WaitingQuery& query, ClusterTime time, const StepContext& ctx) {
  const machine::StateMachine& state = ctx.state.machine();
  const commit::CommitRequest& message = *query.message;
  if (query.is_transaction) return state.query(*probe_in(query)->part, time);
  if (const auto* probe = std::get_if<commit::Probe>(&message.value))
    return commit::answer_probe(state, *probe, time);
  const auto& decide = std::get<commit::Decide>(message.value);
  if (!decide.request_key) return commit::reply({commit::Decided{}});
  const machine::Asked asked{machine::request_key(decide.root, *decide.request_key), decide.fingerprint};
  return commit::reply({commit::Decided{
      state.answered().recognise(context_of(ctx.state.index(), ctx.time.begin_command(ctx)), asked)}});
}

/// None if the read has to wait for a step with work to spare.
std::optional<machine::Outcome> within_budget(const WaitingQuery& query, StepContext& ctx, const auto& read) {
  const bool has_work_to_spare = ctx.read_visits < ctx.options.visits_max;
  if (!has_work_to_spare && visits_ranges(query)) {
    PAWL_SOMETIMES("store.read-waits-for-a-step-with-work-to-spare");
    return std::nullopt;
  }
  const store::Work& work = ctx.state.machine().keys().work();
  const std::uint64_t before = work.done();
  machine::Outcome outcome = read();
  ctx.read_visits += work.done() - before;
  // An outcome shares its values with the store, so only sending it costs their bytes.
  const std::uint64_t bytes = commit::returned_bytes(outcome);
  ctx.read_visits += bytes / commit::kBytesPerVisit;
  if (has_work_to_spare || bytes <= commit::cheap_bytes_max(ctx.options.visits_max)) return outcome;
  PAWL_SOMETIMES("store.large-read-waits-for-a-step-with-work-to-spare");
  return std::nullopt;
}

bool needs_entry(const WaitingQuery& query, const machine::StateMachine& state) {
  return query.message ? needs_cold_values(query, state) : state.is_ahead_of_clock(query.query);
}

void send_through_log(WaitingQuery query, StepContext& ctx) {
  PAWL_SOMETIMES("commit.read-goes-through-the-log");
  const WhenNotLeader when = query.waiter.peer == kNobody ? WhenNotLeader::Forward : WhenNotLeader::Refuse;
  machine::Request request = query.is_transaction
                                 ? transaction_in(query)
                                 : commit::request({}, {commit::LoggedRead{std::move(query.query)}});
  query.waiter.stamp.number = ReadStamp::kUnordered;
  ctx.logged_reads.emplace_back(query.waiter, std::move(request), when, ctx.raft.term());
}

}  // namespace

/// In a pipeline, the log keeps a read in order with the writes. So does it for a backup's barrier.
bool is_unlogged(const Arrival& arrival) {
  const auto& request = std::get<machine::Request>(arrival.content);
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr) return commit::is_unlogged_read(request);
  return arrival.connection == kNoPipeline && !request.guard && commit::only_reads(request) &&
         !commit::is_barrier(*transaction);
}

WaitingQuery query_for(const Waiter& waiter, machine::Request request) {
  auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr)
    return {waiter, {}, std::get<machine::CommitOperation>(request.operation).request};
  commit::CommitRequest probe{commit::Probe{.part = std::move(*transaction)}};
  return {waiter, {}, std::make_shared<const commit::CommitRequest>(std::move(probe)), true};
}

QueryResponder::Local QueryResponder::answer_locally(Arrival& read, ClusterTime time, StepContext& ctx) {
  const machine::StateMachine& state = ctx.state.machine();
  const bool may_be_stale = read.when_not_leader == WhenNotLeader::ReadStale;
  auto* asked = std::get_if<machine::Query>(&read.content);
  WaitingQuery query = asked != nullptr ? WaitingQuery{read.waiter, std::move(*asked)}
                                        : query_for(read.waiter, std::get<machine::Request>(read.content));
  const auto leave = [&](Local why) {
    if (asked != nullptr) *asked = std::move(query.query);
    return why;
  };
  // A held key may have a committed write that is not applied. The leader learns first when the hold ends.
  if (!may_be_stale && (hold_before(query, state) != 0 || needs_entry(query, state))) {
    PAWL_SOMETIMES("reads.local-read-meets-a-hold", hold_before(query, state) != 0);
    return leave(Local::NeedsLeader);
  }
  auto outcome = within_budget(query, ctx, [&] {
    return query.message ? answer_message(query, time, ctx) : state.query(query.query, time);
  });
  if (!outcome) return leave(Local::NeedsAnotherStep);
  // The leader's recent history may go further back.
  if (!may_be_stale && !*outcome && outcome->error().code == ErrorCode::Compacted)
    return leave(Local::NeedsLeader);
  read.waiter.stamp.number = ++last_read_number_;
  auto news = query.message ? std::nullopt : machine::StateMachine::awaited(query.query, *outcome);
  PAWL_SOMETIMES("reads.local-poll-waits-for-a-change", news.has_value());
  if (news && !ctx.lifecycle.is_retiring)
    park_on_follower(*std::move(news),
                     {read.waiter, std::move(query.query), *std::move(outcome), ctx.state.index()}, ctx);
  else
    ctx.respond(read.waiter, *std::move(outcome));
  return Local::Taken;
}

void QueryResponder::park_on_follower(machine::LockNews news, Awaiting::Kept kept, StepContext& ctx) {
  if (parked_.count() + ctx.loader.count() < ctx.options.waiting_count_max)
    return parked_.add(ctx.now.monotonic + ctx.options.await_max, std::move(news), std::move(kept));
  if (std::holds_alternative<machine::StoreOperation>(kept.query))
    return ctx.refuse(kept.waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
  // An error could end the wait for a lock. This response is true, and its client asks again.
  ctx.respond(kept.waiter, std::move(kept.outcome));
}

void QueryResponder::answer(WaitingQuery query, const Leases& leases, StepContext& ctx) {
  run({std::move(query), ctx.now.monotonic + ctx.options.forward_timeout}, leases, ctx);
}

void QueryResponder::run(BlockedReads::Read read, const Leases& leases, StepContext& ctx) {
  if (auto outcome = evaluate(read, leases, ctx)) respond(std::move(read.query), *std::move(outcome), ctx);
}

std::optional<machine::Outcome> QueryResponder::evaluate(BlockedReads::Read& read, const Leases& leases,
                                                         StepContext& ctx) {
  const machine::StateMachine& state = ctx.state.machine();
  WaitingQuery& query = read.query;
  const std::uint64_t hold = hold_before(query, state);
  const bool gives_up = hold != 0 && kHoldsPerRead.is_exceeded_by(++read.holds);
  if (query.message && !query.is_transaction && gives_up) return commit::reply({commit::Vote{.busy = true}});
  if (gives_up || needs_entry(query, state)) {
    send_through_log(std::move(query), ctx);
  } else if (hold != 0) {
    PAWL_SOMETIMES("commit.read-waits-for-a-hold");
    blocked_.wait_for_hold(hold, std::move(read));
  } else {
    auto outcome = within_budget(query, ctx, [&] {
      return query.message ? answer_message(query, ctx.time.read(ctx.now.monotonic), ctx)
                           : leases.evaluate(query.query, ctx);
    });
    query.waiter.stamp.number = outcome ? ++last_read_number_ : 0;
    if (outcome) return outcome;
    blocked_.wait_for_step(std::move(read));
  }
  return std::nullopt;
}

void QueryResponder::evaluate_released(const Leases& leases, StepContext& ctx) {
  for (BlockedReads::Read& read : blocked_.take_released(ctx.state.machine().ledger()))
    if (auto outcome = evaluate(read, leases, ctx))
      evaluated_.emplace_back(std::move(read.query), *std::move(outcome));
}

void QueryResponder::continue_blocked(const Leases& leases, StepContext& ctx) {
  if (!ctx.state.is_applying())
    for (auto& [query, outcome] : std::exchange(evaluated_, {}))
      ctx.respond(query.waiter, std::move(outcome));
  if (blocked_.count() == 0) return;
  // A former leader may have given up its replica, or never learn the end of the hold.
  if (!ctx.raft.is_leader() || ctx.lifecycle.is_retiring) {
    for (const BlockedReads::Read& read : blocked_.take_all())
      ctx.refuse(read.query.waiter, ErrorCode::NotLeader, "the leader changed; try again");
    return;
  }
  if (!ctx.state.is_applying())
    for (BlockedReads::Read& read : blocked_.take_deferred()) run(std::move(read), leases, ctx);
  for (const BlockedReads::Read& read : blocked_.take_expired(ctx.now.monotonic))
    ctx.refuse(read.query.waiter, ErrorCode::TimedOut, "the read is waiting for a transaction; try again");
}

void QueryResponder::respond(WaitingQuery query, machine::Outcome outcome, StepContext& ctx) {
  if (query.message) return ctx.respond(query.waiter, std::move(outcome));
  const Instant now = ctx.now.monotonic;
  auto news = machine::StateMachine::awaited(query.query, outcome);
  const Waiter& waiter = query.waiter;
  if (!news || ctx.lifecycle.is_retiring) return ctx.respond(waiter, std::move(outcome));
  PAWL_SOMETIMES("node.leader-keeps-who-waits-at-a-bystander", ctx.raft.members().is_bystander(waiter.peer));
  if (waiter.peer == kNobody || ctx.raft.members().is_bystander(waiter.peer)) {
    return parked_.add(now + ctx.options.await_max, *std::move(news),
                       {waiter, std::move(query.query), std::move(outcome), ctx.state.index()});
  }
  expect_parked_elsewhere(now, ctx.options);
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
      PAWL_SOMETIMES("node.follower-keeps-who-waits-for-a-lock");
      return park_on_follower(
          *std::move(news),
          {Waiter{.client = request.client}, *query, std::move(response.outcome), response.as_of}, ctx);
    }
  }
  const ReadStamp stamp{request.term, response.read_number};
  ctx.respond(Waiter{.client = request.client, .stamp = stamp}, std::move(response.outcome));
}

void QueryResponder::answer_due(AppliedState& state, const Leases& leases, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  const std::vector<machine::LockNews> changes =
      state.is_applying() ? std::vector<machine::LockNews>() : state.take_lock_changes();
  for (const machine::LockNews& news : changes) {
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
  return std::min(
      {parked_.next_deadline(), blocked_.wake_at(now), must_broadcast_ ? now + microseconds(1) : kNever});
}

void QueryResponder::answer_parked(std::vector<Awaiting::Kept> kept, const Leases& leases, StepContext& ctx) {
  for (Awaiting::Kept& it : kept) {
    if (ctx.has_applied(it.as_of)) it.outcome = leases.evaluate(it.query, ctx);
    ctx.respond(it.waiter, std::move(it.outcome));
  }
}

}  // namespace pawl::node
