#include "core/node/group/ephemeral_keys.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/refuse.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "core/node/group/timekeeper.h"

namespace pawl::node {
namespace {

constexpr Duration kEphemeralRetention = seconds(600);
/// Locks count as in use for this many of the longest leases after a request.
constexpr std::int64_t kIdleLeases = 6;
constexpr const char* kPreviousHolder = "(a client of the previous leader)";
/// Any index above that of a parked query: nothing here is older than the query.
constexpr LogIndex kAnyNews{1};

bool can_log_reservation(const DiskWatch& disk, const StepContext& ctx) {
  return !disk.is_full() && ctx.raft.last_index().value < kRequestIndexMax &&
         ctx.state.machine().ledger().reserved_revision() < store::kTimestampMax;
}

/// After the barrier, the leader's state has every release that was committed before the request arrived.
bool is_guard_held(const machine::Guard& guard, const StepContext& ctx) {
  const machine::LockTable& locks = ctx.state.machine().locks();
  const machine::LockRowKey key{.name = guard.lock, .token = guard.token};
  return locks.is_holder(key) && ctx.time.read(ctx.now.monotonic) < locks.find(key)->ends;
}

bool changes_locks(const machine::Request& request) {
  return std::visit([]<class T>(const T&) { return machine::kChangesLocks<T>; }, request.operation);
}

/// Holds the lock for whoever may still have it from an earlier leader, so that others fail or queue as
/// usual.
machine::Request previous_holder_of(const std::string& lock, Duration left) {
  const Duration lease = std::max(machine::without_drift(left), kLeaseMin);
  return {.key = {}, .operation = machine::LockAcquire{lock, kPreviousHolder, lease}};
}

}  // namespace

void EphemeralKeys::advance(EphemeralQueue& queue, const DiskWatch& disk, StepContext& ctx) {
  if (ctx.raft.is_leader() && std::exchange(led_term_, ctx.raft.term()) != ctx.raft.term())
    led_since_ = ctx.now.monotonic;
  if (!table_) return;
  trace_.clear();
  if (!ctx.raft.is_leader() || ctx.raft.term() != table_->term) return end_term(ctx);
  const bool has_work = queue.has_confirmed() || is_overdue(ctx.now.monotonic);
  if (!has_work || has_revisions() || table_->reservation > ctx.state.index()) return;
  if (!can_log_reservation(disk, ctx)) {
    while (queue.has_confirmed())
      ctx.refuse(
          queue.take().waiter, ErrorCode::Overloaded,
          "nothing was changed: the leader cannot reserve revisions for ephemeral data; free disk space "
          "on the leader");
    return;
  }
  if (ctx.raft.status().is_handing_over) return;
  PAWL_SOMETIMES("ephemeral.block-is-used-up", table_->reservation != LogIndex{});
  Command command = ctx.time.begin_command(ctx);
  command.requests.push_back(commit::request({}, {commit::ReserveRevisions{ctx.options.ephemeral_block}}));
  const std::uint32_t bytes = machine::size_bytes(command.requests.others().front());
  const auto index =
      ctx.raft.propose(ctx.now.monotonic, std::make_shared<const Command>(std::move(command)), bytes);
  PAWL_CHECK(index.has_value());
  table_->reservation = *index;
}

/// A barrier of this term is confirmed, so the applied state has the reservations of all earlier leaders.
void EphemeralKeys::begin_term(const StepContext& ctx) {
  PAWL_CHECK(led_term_ == ctx.raft.term());
  const machine::StateMachine& logged = ctx.state.machine();
  const std::uint64_t reserved = logged.ledger().reserved_revision();
  const std::uint64_t revision = std::max(reserved, logged.keys().clock());
  // Without a reservation no leader has had a token to grant.
  const Duration wait =
      reserved == 0 ? Duration{} : machine::with_drift(ctx.options.request_limits.ephemeral_lease_max);
  table_ = Table{.term = ctx.raft.term(),
                 .began = ctx.now.monotonic,
                 .grants_from = led_since_ + wait,
                 .base_revision = revision,
                 .last_revision = revision,
                 .machine = machine::StateMachine()};
  table_->machine.count_ephemeral_revisions_after(revision);
}

void EphemeralKeys::end_term(StepContext& ctx) {
  PAWL_SOMETIMES("ephemeral.keys-end-with-the-term", usage().keys > 0);
  PAWL_SOMETIMES("ephemeral.locks-end-with-the-term", table_->machine.locks().count() > 0);
  for (const Awaiting::Kept& it : parked_.take_all())
    ctx.refuse(it.waiter, ErrorCode::NotLeader, "the leader changed; try again");
  ctx.effects.discard.push_back(std::make_shared<const machine::StateMachine>(std::move(table_->machine)));
  table_.reset();
}

void EphemeralKeys::serve(EphemeralQueue& queue, StepContext& ctx) {
  // A leader that has removed itself steps down late in a step. The next one ends its term here.
  if (!ctx.raft.is_leader()) return;
  if (!table_ && queue.has_confirmed()) begin_term(ctx);
  if (!table_) return;
  machine::StateMachine& keys = table_->machine;
  if (const std::uint64_t last = ctx.state.machine().ledger().reserved_revision();
      last > table_->last_revision) {
    keys.count_ephemeral_revisions_after(last - std::min(last, ctx.options.ephemeral_block));
    table_->last_revision = last;
  }
  if (is_overdue(ctx.now.monotonic) ? has_revisions() : queue.has_confirmed()) execute_confirmed(queue, ctx);
  if (parked_.count() > 0) answer_parked(ctx);
}

void EphemeralKeys::execute_confirmed(EphemeralQueue& queue, StepContext& ctx) {
  machine::StateMachine& keys = table_->machine;
  const machine::ApplyContext context = apply_context(ctx);
  if (is_overdue(ctx.now.monotonic)) {
    PAWL_SOMETIMES("ephemeral.key-expires");
    std::vector<machine::Outcome> none;
    keys.apply(context, {}, none);
  }
  while (queue.has_confirmed() &&
         (has_revisions() || std::holds_alternative<machine::Query>(queue.front().content))) {
    EphemeralQueue::Call call = queue.take();
    auto* request = std::get_if<machine::Request>(&call.content);
    if (request == nullptr) {
      read_or_park(call.waiter, std::get<machine::Query>(std::move(call.content)), ctx);
      continue;
    }
    if (ctx.options.traces_ephemeral_keys) trace_.push_back({call.content, {}});
    machine::Outcome outcome = write(std::move(*request), context, ctx);
    if (ctx.options.traces_ephemeral_keys) trace_.back().outcome = outcome;
    ctx.respond(call.waiter, std::move(outcome));
  }
  // Nobody stores these changes.
  std::ignore = keys.take_row_changes();
  if (parked_.count() == 0) std::ignore = keys.take_lock_news();
}

std::optional<machine::Outcome> EphemeralKeys::refusal_of(const machine::Request& request,
                                                          StepContext& ctx) const {
  const machine::StateMachine& keys = table_->machine;
  if (keys.answered().is_settled(request)) return std::nullopt;
  const auto& guard = request.guard;
  if (guard && !is_guard_held(*guard, ctx)) {
    PAWL_SOMETIMES("ephemeral.write-is-fenced");
    return machine::refuse(ErrorCode::Fenced, "nothing was changed: the lock " + guard->lock +
                                                  " is not held under token " + std::to_string(guard->token));
  }
  const auto room_beside = [&](std::uint64_t used) {
    return ctx.options.ephemeral_bytes_max - std::min(used, ctx.options.ephemeral_bytes_max);
  };
  const machine::Quota quota{room_beside(keys.locks().bytes()), room_beside(usage().bytes)};
  if (changes_locks(request) ? keys.has_room_for(request, quota) : keys.has_room_for_keys(request, quota))
    return std::nullopt;
  PAWL_SOMETIMES("ephemeral.memory-is-full");
  ++ctx.refused;
  return machine::refuse(
      ErrorCode::QuotaExceeded,
      "nothing was changed: the memory limit for ephemeral keys and locks is reached; delete some, "
      "or restart the nodes with a larger --ephemeral-mb");
}

machine::Outcome EphemeralKeys::write(machine::Request request, const machine::ApplyContext& context,
                                      StepContext& ctx) {
  if (auto refusal = refusal_of(request, ctx)) return *std::move(refusal);
  PAWL_SOMETIMES("ephemeral.write-is-guarded", request.guard.has_value());
  // The guard is a persistent lock, which this machine does not have.
  request.guard.reset();
  const Instant now = ctx.now.monotonic;
  if (changes_locks(request))
    table_->locks_used_until = now + ctx.options.request_limits.ephemeral_lease_max * kIdleLeases;
  machine::RequestBatch requests;
  if (const auto* acquire = std::get_if<machine::LockAcquire>(&request.operation);
      acquire != nullptr && now < table_->grants_from) {
    PAWL_SOMETIMES("ephemeral.lock-waits-for-earlier-leases");
    requests.push_back(previous_holder_of(acquire->name, table_->grants_from - now));
  }
  requests.push_back(std::move(request));
  std::vector<machine::Outcome> outcomes;
  table_->machine.apply(context, requests, outcomes);
  PAWL_CHECK(table_->machine.keys().clock() < table_->last_revision);
  return std::move(outcomes.back());
}

machine::Outcome EphemeralKeys::read(const machine::Query& query, const StepContext& ctx) const {
  const ClusterTime now = time_at(ctx.now.monotonic);
  const auto* poll = store::request_as<store::ReadEventsRequest>(query);
  if (poll != nullptr && poll->revision != 0 && poll->revision <= table_->base_revision) {
    PAWL_SOMETIMES("ephemeral.watch-learns-of-the-loss");
    const store::Event loss{.entry = store::KeyValue{.revision = table_->base_revision}, .lost = true};
    return store::result({store::ReadEventsReply{.events = {loss}, .revision = table_->base_revision + 1}});
  }
  machine::Outcome outcome = table_->machine.query(query, now);
  if (auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr)
    locked->left = std::max(machine::without_drift(locked->lock.ends - now), milliseconds(1));
  return outcome;
}

void EphemeralKeys::read_or_park(const Waiter& waiter, machine::Query query, StepContext& ctx) {
  machine::Outcome outcome = read(query, ctx);
  if (ctx.options.traces_ephemeral_keys) trace_.push_back({query, outcome});
  auto news = machine::StateMachine::awaited(query, outcome);
  if (!news || ctx.lifecycle.is_retiring) return ctx.respond(waiter, std::move(outcome));
  PAWL_SOMETIMES("ephemeral.poll-is-parked");
  parked_.add(ctx.now.monotonic + ctx.options.await_max, *std::move(news),
              {waiter, std::move(query), std::move(outcome), LogIndex{}});
}

void EphemeralKeys::answer_parked(StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  const auto answer = [&](std::vector<Awaiting::Kept> all) {
    for (Awaiting::Kept& it : all) {
      // Until overdue keys and leases can be ended, only the earlier result is known to have been true.
      if (!is_overdue(now)) {
        it.outcome = read(it.query, ctx);
        if (ctx.options.traces_ephemeral_keys) trace_.push_back({it.query, it.outcome});
      }
      ctx.respond(it.waiter, std::move(it.outcome));
    }
  };
  for (const machine::LockNews& news : table_->machine.take_lock_news()) answer(parked_.take(news, kAnyNews));
  if (ctx.lifecycle.is_retiring) answer(parked_.take_all());
  while (parked_.next_deadline() <= now) answer(parked_.take_due(now));
}

machine::ApplyContext EphemeralKeys::apply_context(const StepContext& ctx) const {
  machine::ApplyContext context = context_of(ctx.state.index(), ctx.time.begin_command(ctx));
  context.now = time_at(ctx.now.monotonic);
  // An outage of the log does not extend these leases.
  context.outage = {};
  machine::Retention& retention = context.retention;
  retention.history_bytes = limits_in(ctx.options).ephemeral_history_bytes;
  retention.time = std::min(retention.time, kEphemeralRetention);
  // These records come on top of those in the replicated state.
  retention.timed_max = retention.timed_max / 4 + 1;
  retention.free_form_max = retention.free_form_max / 4 + 1;
  return context;
}

bool EphemeralKeys::has_revisions() const {
  return table_->machine.keys().clock() + kEphemeralBlockMin <= table_->last_revision;
}

Instant EphemeralKeys::next_expiry() const {
  const auto next = table_->machine.next_expiry();
  return next ? table_->began + (*next - ClusterTime{}) : kNever;
}

Instant EphemeralKeys::wake_at(const EphemeralQueue& queue, const DiskWatch& disk,
                               const StepContext& ctx) const {
  // The leadership has ended late in this step, so the polls that are parked have not been told.
  if (parked_.count() > 0 && !ctx.raft.is_leader()) return ctx.now.monotonic + microseconds(1);
  const Instant poll_ends = parked_.next_deadline();
  if (!table_ || table_->reservation > ctx.state.index()) return poll_ends;
  // A transfer ends with a step of its own.
  if (!has_revisions() && ctx.raft.status().is_handing_over && can_log_reservation(disk, ctx))
    return poll_ends;
  const Instant now = ctx.now.monotonic;
  if (queue.has_confirmed()) return now + microseconds(1);
  if (!has_revisions() && !can_log_reservation(disk, ctx)) return poll_ends;
  return std::min(poll_ends, std::max(next_expiry(), now + milliseconds(1)));
}

}  // namespace pawl::node
