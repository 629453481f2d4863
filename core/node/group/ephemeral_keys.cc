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
#include "core/node/group/timekeeper.h"

namespace pawl::node {
namespace {

/// One for the keys that expire, and one for the request.
constexpr std::uint64_t kRevisionsPerApply = 2;
constexpr Duration kEphemeralRetention = seconds(600);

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

}  // namespace

void EphemeralKeys::advance(EphemeralQueue& queue, const DiskWatch& disk, StepContext& ctx) {
  if (!table_) return;
  trace_.clear();
  if (!ctx.raft.is_leader() || ctx.raft.term() != table_->term) {
    PAWL_SOMETIMES("ephemeral.keys-end-with-the-term", usage().keys > 0);
    ctx.effects.discard.push_back(std::make_shared<const machine::StateMachine>(std::move(table_->machine)));
    return table_.reset();
  }
  const bool has_work = queue.has_confirmed() || next_expiry() <= ctx.now.monotonic;
  if (!has_work || has_revisions() || table_->reservation > ctx.state.index()) return;
  if (!can_log_reservation(disk, ctx)) {
    while (queue.has_confirmed())
      ctx.refuse(
          queue.take().waiter, ErrorCode::Overloaded,
          "nothing was changed: the leader cannot reserve revisions for ephemeral keys; free disk space "
          "on the leader");
    return;
  }
  if (ctx.raft.status().is_handing_over) return;
  PAWL_SOMETIMES("ephemeral.block-is-used-up", table_->reservation != LogIndex{});
  Command command = ctx.time.begin_command(ctx);
  command.requests.push_back(commit::request({}, {commit::ReserveRevisions{ctx.options.ephemeral_block}}));
  const std::uint32_t bytes = machine::size_bytes(command.requests.front());
  const auto index =
      ctx.raft.propose(ctx.now.monotonic, std::make_shared<const Command>(std::move(command)), bytes);
  PAWL_CHECK(index.has_value());
  table_->reservation = *index;
}

/// A barrier of this term is confirmed, so the applied state has the reservations of all earlier leaders.
void EphemeralKeys::begin_term(const StepContext& ctx) {
  const machine::StateMachine& logged = ctx.state.machine();
  const std::uint64_t revision = std::max(logged.ledger().reserved_revision(), logged.keys().clock());
  table_ = Table{.term = ctx.raft.term(),
                 .began = ctx.now.monotonic,
                 .last_revision = revision,
                 .machine = machine::StateMachine()};
  table_->machine.count_ephemeral_revisions_after(revision);
}

void EphemeralKeys::serve(EphemeralQueue& queue, StepContext& ctx) {
  if (!table_ && queue.has_confirmed()) begin_term(ctx);
  if (!table_) return;
  machine::StateMachine& keys = table_->machine;
  if (const std::uint64_t last = ctx.state.machine().ledger().reserved_revision();
      last > table_->last_revision) {
    keys.count_ephemeral_revisions_after(last - std::min(last, ctx.options.ephemeral_block));
    table_->last_revision = last;
  }
  const bool has_overdue_keys = next_expiry() <= ctx.now.monotonic;
  if (has_overdue_keys ? !has_revisions() : !queue.has_confirmed()) return;
  const machine::ApplyContext context = apply_context(ctx);
  if (has_overdue_keys) {
    PAWL_SOMETIMES("ephemeral.key-expires");
    std::vector<machine::Outcome> none;
    keys.apply(context, {}, none);
  }
  while (queue.has_confirmed() &&
         (has_revisions() || std::holds_alternative<machine::Query>(queue.front().content))) {
    EphemeralQueue::Call call = queue.take();
    if (ctx.options.traces_ephemeral_keys) trace_.push_back({call.content, {}});
    auto* request = std::get_if<machine::Request>(&call.content);
    machine::Outcome outcome = request != nullptr
                                   ? write(std::move(*request), context, ctx)
                                   : keys.query(std::get<machine::Query>(call.content), context.now);
    if (ctx.options.traces_ephemeral_keys) trace_.back().outcome = outcome;
    ctx.respond(call.waiter, std::move(outcome));
  }
  // Nobody stores or watches these changes.
  std::ignore = keys.take_row_changes();
  std::ignore = keys.take_lock_news();
}

machine::Outcome EphemeralKeys::write(machine::Request request, const machine::ApplyContext& context,
                                      StepContext& ctx) {
  machine::StateMachine& keys = table_->machine;
  const auto guard = std::exchange(request.guard, std::nullopt);
  if (guard && !is_guard_held(*guard, ctx) && !(request.key && keys.answered().remembers(request))) {
    PAWL_SOMETIMES("ephemeral.write-is-fenced");
    return machine::refuse(ErrorCode::Fenced, "nothing was changed: the lock " + guard->lock +
                                                  " is not held under token " + std::to_string(guard->token));
  }
  if (!keys.has_room_for_keys(request, {.sequence_bytes = ctx.options.ephemeral_bytes_max})) {
    PAWL_SOMETIMES("ephemeral.memory-is-full");
    ++ctx.refused;
    return machine::refuse(
        ErrorCode::QuotaExceeded,
        "nothing was changed: the memory limit for ephemeral keys is reached; delete some, "
        "or restart the nodes with a larger --ephemeral-mb");
  }
  PAWL_SOMETIMES("ephemeral.write-is-guarded", guard.has_value());
  std::vector<machine::Outcome> outcomes;
  keys.apply(context, {&request, 1}, outcomes);
  return std::move(outcomes.front());
}

machine::ApplyContext EphemeralKeys::apply_context(const StepContext& ctx) const {
  machine::ApplyContext context = context_of(ctx.state.index(), ctx.time.begin_command(ctx));
  context.now = ClusterTime{} + (ctx.now.monotonic - table_->began);
  machine::Retention& retention = context.retention;
  retention.history_bytes = 0;
  retention.time = std::min(retention.time, kEphemeralRetention);
  // These records come on top of those in the replicated state.
  retention.timed_max = retention.timed_max / 4 + 1;
  retention.free_form_max = retention.free_form_max / 4 + 1;
  return context;
}

bool EphemeralKeys::has_revisions() const {
  return table_->machine.keys().clock() + kRevisionsPerApply <= table_->last_revision;
}

Instant EphemeralKeys::next_expiry() const {
  const auto next = table_->machine.next_expiry();
  return next ? table_->began + (*next - ClusterTime{}) : kNever;
}

Instant EphemeralKeys::wake_at(const EphemeralQueue& queue, const DiskWatch& disk,
                               const StepContext& ctx) const {
  if (!table_ || table_->reservation > ctx.state.index()) return kNever;
  // A transfer ends with a step of its own.
  if (!has_revisions() && ctx.raft.status().is_handing_over) return kNever;
  const Instant now = ctx.now.monotonic;
  if (queue.has_confirmed()) return now + microseconds(1);
  if (!has_revisions() && !can_log_reservation(disk, ctx)) return kNever;
  return std::max(next_expiry(), now + milliseconds(1));
}

}  // namespace pawl::node
