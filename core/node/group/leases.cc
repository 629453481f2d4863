#include "core/node/group/leases.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/store/importing.h"
#include "core/node/group/timekeeper.h"

namespace pawl::node {

namespace {

const tunable::Limit kExpiriesPerEntry({"limit.lease-expiries-per-entry", 16, 1, 2});
/// These entries do not wait for each other's commits, so a slow disk delays all expiries only once.
const tunable::Limit kExpiryEntriesPerStep({"limit.lease-expiry-entries-per-step", 64, 2, 3});

/// An expiry that an earlier leader logged can still be waiting for a transaction.
bool may_end_unbooked(const LeaseBook& book, const machine::Lock& claim, const StepContext& ctx) {
  return ctx.state.machine().ledger().is_release_queued(claim.name) && !book.has({claim.name, claim.token});
}

}  // namespace

void Leases::refresh(const StepContext& ctx) {
  // A renewal or release that waits for a hold is still in flight, although its entry has been applied.
  const auto& queue = ctx.state.machine().ledger().queue();
  const LogIndex executed = queue.empty() ? ctx.state.index() : LogIndex{queue.begin()->second->index - 1};
  if (ctx.raft.is_leader()) book_.lead(ctx.raft.term(), executed, ctx.raft.last_index());
  if (const Duration outage = ctx.raft.is_leader() ? ctx.time.outage(ctx) : Duration{}; outage > Duration{}) {
    if (ctx.time.is_outage_slow_work(ctx))
      book_.allow_for_slow_work(ctx.time.read(ctx.now.monotonic), outage, ctx.state.machine().locks());
    else
      book_.start_over(ctx.raft.last_index().next());
  }
  if (book_.count() > 0) book_.tidy(ctx.state.machine().locks());
}

void Leases::expire(const DiskWatch& disk, StepContext& ctx) {
  // During a transfer, expiry is left to the next leader.
  if (!can_propose(disk, ctx) || ctx.raft.status().is_handing_over) return;
  const std::uint64_t for_backlog = take_backlog(ctx);
  std::uint64_t count = 0;
  while (count < kExpiryEntriesPerStep.value() &&
         (count < for_backlog || next_expiry(disk, ctx) <= ctx.now.monotonic) &&
         propose_expiries(count < for_backlog, ctx))
    ++count;
  kExpiryEntriesPerStep.note_use(count);
}

std::uint64_t Leases::take_backlog(const StepContext& ctx) {
  if (backlog_.term != ctx.raft.term() || backlog_.index <= ctx.state.index()) backlog_ = {};
  backlog_.has_more = false;
  const ClusterTime now = ctx.time.read(ctx.now.monotonic);
  const machine::StateMachine& machine = ctx.state.machine();
  // Leases that a transaction holds do not count for next_expiry().
  if (machine.locks().count() <= machine::kClaimsEndedPerEntry ||
      machine.next_expiry().value_or(machine::kNoEnd) > now)
    return 0;
  const std::uint64_t count_max = machine::kClaimsEndedPerEntry * kExpiryEntriesPerStep.value();
  machine::LockTable::End last = backlog_.last;
  const std::uint64_t count = machine.locks().count_due(last, now, count_max);
  if (count <= machine::kClaimsEndedPerEntry) return 0;
  PAWL_SOMETIMES("node.many-leases-end-together");
  const std::uint64_t entries = (count - 1) / machine::kClaimsEndedPerEntry + 1;
  backlog_ = {.term = ctx.raft.term(),
              .index = ctx.raft.last_index().plus(entries),
              .last = std::move(last),
              .has_more = count == count_max};
  return entries;
}

bool Leases::propose_expiries(bool has_backlog, StepContext& ctx) {
  Command ending = ctx.time.begin_command(ctx);
  const std::vector<machine::LockRelease> over =
      book_.take_over(ending.now, ctx.state.machine().locks(),
                      std::min(kExpiriesPerEntry.value(), ctx.options.entry_requests_max));
  kExpiriesPerEntry.note_use(over.size());
  const std::optional<ClusterTime> next = next_end_in_log(ctx);
  const bool is_over_in_log = next && *next <= ending.now;
  const std::optional<ClusterTime> checkpoint = next_checkpoint(ctx);
  const bool is_checkpoint_due = checkpoint && *checkpoint <= ending.now;
  if (over.empty() && !is_over_in_log && !is_checkpoint_due && !has_backlog) return false;
  PAWL_SOMETIMES("node.lease-ends-though-nobody-asks", is_over_in_log);
  PAWL_FAULT_POINT("node.lease-ends-before-the-log-would-end-it", !over.empty());
  std::uint64_t bytes = kEntryBytesLeast;
  for (const machine::LockRelease& claim : over) {
    ending.requests.push_back({.key = {}, .operation = claim});
    bytes += machine::size_bytes(ending.requests.others().back());
  }
  const auto index = ctx.raft.propose(ctx.now.monotonic, std::make_shared<const Command>(std::move(ending)),
                                      static_cast<std::uint32_t>(bytes));
  PAWL_CHECK(index.has_value());
  book_.end(over, *index);
  return true;
}

bool Leases::can_propose(const DiskWatch& disk, const StepContext& ctx) const {
  if (!ctx.raft.is_leader() || (!ctx.state.machine().has_timers() && book_.count() == 0)) return false;
  // Renewals wait for slow work, so no lease ends before that does.
  if (ctx.state.is_applying() || ctx.time.log_stalled_since(ctx)) return false;
  // A full disk or an exhausted log index allows no further entries.
  return !disk.is_full() && ctx.raft.last_index().value + kExpiryEntriesPerStep.value() <= kRequestIndexMax;
}

Instant Leases::next_expiry(const DiskWatch& disk, const StepContext& ctx) const {
  const Instant now = ctx.now.monotonic;
  if (!can_propose(disk, ctx)) return kNever;
  if (backlog_.has_more && backlog_.term == ctx.raft.term()) return now;
  std::optional<ClusterTime> next = next_end_in_log(ctx);
  if (book_.term() == ctx.raft.term())
    if (const auto look = book_.next_look(); look && (!next || *look < *next)) next = look;
  if (const auto due = next_checkpoint(ctx); due && (!next || *due < *next)) next = due;
  return next ? now + (*next - ctx.time.read(now)) : kNever;
}

const machine::Lock* Leases::find_holder(const machine::LockRenew& renew, const StepContext& ctx) const {
  const machine::LockRowKey key{.name = renew.name, .token = renew.token};
  const machine::Lock* claim = ctx.state.machine().locks().find(key);
  if (claim == nullptr || book_.is_ending(key) || may_end_unbooked(book_, *claim, ctx)) return nullptr;
  if (store::is_imported_lease(*claim)) return nullptr;
  if (claim->session && book_.is_ending({claim->session->lock, claim->session->token})) return nullptr;
  return ctx.state.machine().locks().is_holder(key) ? claim : nullptr;
}

bool Leases::renew_in_memory(const machine::Request& request, const machine::Lock& holder,
                             const StepContext& ctx) {
  const auto& renew = std::get<machine::LockRenew>(request.operation);
  // The lock lasts as long as its session.
  if (holder.lease == Duration{}) return false;
  const ClusterTime read = ctx.time.read(ctx.now.monotonic);
  const bool is_plain = !request.key && !renew.owner && renew.lease == holder.lease;
  // The next leader may count from the last applied timestamp with a faster clock, while ours may be slow.
  // Without a timestamp from this term, its starting point is unknown.
  const Duration since = machine::with_drift(read - ctx.state.time());
  const ClusterTime there = ctx.state.time() + machine::with_drift(since + renew.lease);
  const bool is_in_log = ctx.state.stamp().term == ctx.raft.term() && there <= holder.ends;
  PAWL_SOMETIMES("node.renewal-needs-no-entry", is_plain && is_in_log);
  PAWL_SOMETIMES("node.renewal-needs-an-entry", is_plain && !is_in_log);
  if (is_plain && is_in_log) book_.tell(holder, read + machine::with_drift(renew.lease));
  return is_plain && is_in_log;
}

void Leases::prepare_for_log(machine::Request& request, const machine::Lock* holder, const StepContext& ctx) {
  // The index of the entry that will contain the request.
  const LogIndex next = ctx.raft.last_index().next();
  if (auto* renew = std::get_if<machine::LockRenew>(&request.operation)) {
    renew->is_generous = true;
    const machine::LockRowKey key{.name = renew->name, .token = renew->token};
    // Only now, because a renewal that a limit refuses must not extend the lease.
    if (holder != nullptr && holder->lease != Duration{})
      book_.tell(*holder, ctx.time.read(ctx.now.monotonic) + machine::with_drift(renew->lease));
    if (!book_.has(key)) {
      book_.renews(key, next);
    } else if (holder == nullptr) {
      // An in-flight release was expected to end the claim, but it may fail.
      const machine::Lock* claim = ctx.state.machine().locks().find(key);
      if (claim != nullptr)
        book_.tell(*claim, ctx.time.read(ctx.now.monotonic) + machine::with_drift(renew->lease));
    }
  }
  if (const auto* release = std::get_if<machine::LockRelease>(&request.operation))
    book_.releases({release->name, release->token}, next);
}

machine::Outcome Leases::evaluate(const machine::Query& query, const StepContext& ctx) const {
  machine::Outcome outcome = ctx.state.machine().query(query, ctx.time.read(ctx.now.monotonic));
  auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
  if (locked == nullptr || locked->lock.ends == machine::kNoEnd) return outcome;
  // Only the leader knows whether the lease ends earlier than the log says.
  const ClusterTime read = ctx.time.read(ctx.now.monotonic);
  const bool is_known = book_.term() == ctx.raft.term() && !may_end_unbooked(book_, locked->lock, ctx);
  const ClusterTime ends = is_known ? book_.end_of(locked->lock) : read;
  locked->left = std::max(machine::without_drift(ends - read), milliseconds(1));
  return outcome;
}

std::optional<ClusterTime> Leases::next_end_in_log(const StepContext& ctx) {
  const std::optional<ClusterTime> next = ctx.state.machine().next_expiry();
  const bool ends_anyway =
      next && newest_stamp(ctx).time >= *next && ctx.raft.last_index() > ctx.state.index();
  return ends_anyway ? std::nullopt : next;
}

std::optional<ClusterTime> Leases::next_checkpoint(const StepContext& ctx) {
  // The outage ends with the next entry, so that entry must not wait for a request.
  if (ctx.time.outage(ctx) > Duration{} && ctx.state.machine().locks().next_end()) return ClusterTime{};
  const Duration interval = ctx.options.lease_checkpoint_interval;
  if (interval == Duration{} || !ctx.state.machine().next_expiry() || ctx.time.awaits_newest_stamp(ctx))
    return {};
  return newest_stamp(ctx).time + interval;
}

}  // namespace pawl::node
