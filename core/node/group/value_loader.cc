#include "core/node/group/value_loader.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/needed_values.h"
#include "core/machine/store/row_tracker.h"

namespace pawl::node {
namespace {

/// A read takes on no further response or entry beyond this size.
const tunable::Limit kValueReadBytes({"limit.bytes-per-value-read", 1U << 20U, 1, 600});
const tunable::Limit kPrefetchedEntries({"limit.prefetched-entries", 256, 1, 3});

void add_needs(const raft::Entry& entry, const StepContext& ctx, store::NeededValues& needed) {
  if (entry.command == nullptr) return;
  for (const machine::Request& request : entry.command->requests.others())
    needed.add(ctx.state.machine(), request);
}

std::vector<CachedValue> evictable_values(const machine::RowChanges& changes) {
  std::vector<CachedValue> values;
  for (const store::VersionChanges& it : changes.versions())
    for (const auto& [position, version] : it.added)
      if (store::evictable_bytes(it.space, *version) != 0)
        values.push_back(
            {version->large_value(), store::version_row_key(it.space, position), version->size()});
  return values;
}

}  // namespace

void ValueLoader::park(const Waiter& waiter, machine::Outcome outcome) {
  PAWL_SOMETIMES("cache.response-waits-for-values", waiter.peer == kNobody);
  PAWL_SOMETIMES("cache.forwarded-response-waits-for-values", waiter.peer != kNobody);
  PAWL_SOMETIMES("cache.vote-waits-for-values", std::holds_alternative<machine::CommitResult>(*outcome));
  parked_.push_back({waiter, std::move(outcome)});
}

void ValueLoader::resume(std::vector<raft::Entry>& committed, StepContext& ctx) {
  if (entries_.empty()) return;
  std::ranges::move(committed, std::back_inserter(entries_));
  committed.clear();
  if (!missing_.empty()) return;
  for (const Load& load : pinned_) put_in_cache(load, ctx);
  committed.swap(entries_);
}

bool ValueLoader::defer(std::span<const raft::Entry> entries, const StepContext& ctx) {
  if (!ctx.options.evicts() || ctx.state.machine().store_usage().evictable_bytes == 0) return false;
  store::NeededValues needed;
  needed.add_waiting(ctx.state.machine());
  add_needs(entries.front(), ctx, needed);
  if (std::ranges::none_of(needed.values(), [](const auto& it) { return it.second.is_cold(); })) {
    pinned_.clear();
    return false;
  }
  PAWL_SOMETIMES("cache.entry-waits-for-values");
  const std::size_t end = kPrefetchedEntries.cap(entries.size());
  for (std::size_t at = 1; at < end && !kValueReadBytes.is_reached_by(needed.bytes()); ++at)
    add_needs(entries[at], ctx, needed);
  for (const auto& [row, value] : needed.values())
    if (value.is_cold()) missing_.emplace(row, Load{value});
  entries_.assign(entries.begin(), entries.end());
  return true;
}

void ValueLoader::filter_reads(std::vector<raft::ReadReady>& reads, const StepContext& ctx) {
  if (entries_.empty() && reads_.empty()) return;
  // The queries of an earlier term have been refused.
  std::erase_if(reads_, [&](const raft::ReadReady& it) { return it.ticket.term != ctx.raft.term(); });
  reads_.insert(reads_.end(), reads.begin(), reads.end());
  const auto blocked = std::ranges::find_if(reads_, [&](const raft::ReadReady& it) {
    return it.index > ctx.state.index() || ctx.state.is_applying();
  });
  PAWL_SOMETIMES("cache.read-waits-for-a-deferred-entry", blocked != reads_.end());
  reads.assign(reads_.begin(), blocked);
  reads_.erase(reads_.begin(), blocked);
}

std::optional<RowsWrite> ValueLoader::next_checkpoint(bool is_due, AppliedState& state,
                                                      const StepContext& ctx) {
  if (is_due && !checkpoint_) {
    checkpoint_ = state.take_checkpoint();
    before_checkpoint_ = parked_.size();
    PAWL_SOMETIMES("cache.checkpoint-waits-for-responses", before_checkpoint_ > 0);
  }
  if (!checkpoint_ || before_checkpoint_ > 0) return std::nullopt;
  if (ctx.options.evicts())
    if (auto values = evictable_values(checkpoint_->changes); !values.empty())
      unpersisted_.emplace(checkpoint_->applied, std::move(values));
  // A quiescent group would take no step for the changes made while this checkpoint waited.
  if (is_due && state.is_dirty()) ctx.effects.wake_at = ctx.now.monotonic + microseconds(1);
  return std::exchange(checkpoint_, std::nullopt);
}

void ValueLoader::finish(StepContext& ctx) {
  if (ctx.has_installed_snapshot) installing_ = ctx.effects.persist->seq;
  if (parked_.empty() && missing_.empty()) return;
  // An envelope may have been prepared for a response that is now parked.
  std::erase_if(ctx.effects.send, [](const Envelope& it) { return it.messages.empty(); });
  if (reading_.empty() && !installing_) start_read(ctx);
}

void ValueLoader::start_read(StepContext& ctx) {
  reading_ = missing_;
  std::uint64_t bytes = 0;
  for (auto it = parked_.begin(); it != parked_.end() && !kValueReadBytes.is_reached_by(bytes);
       ++it, ++served_by_read_) {
    visit_payloads(it->outcome, [&](const Bytes& value) {
      if (value.is_cold() &&
          reading_.emplace(store::cold_part(value).row, Load{store::whole_of(value)}).second)
        bytes += store::whole_of(value).size();
    });
  }
  for (const auto& [row, load] : reading_) ctx.effects.load.push_back(load.cold);
}

void ValueLoader::on_values_read(const ValuesRead& input, StepContext& ctx) {
  Loads loads = std::exchange(reading_, {});
  PAWL_CHECK(input.values.size() == loads.size());
  auto next = input.values.begin();
  for (auto& [row, load] : loads) {
    load.value = *next++;
    put_in_cache(load, ctx);
    if (missing_.erase(row) != 0) pinned_.push_back(load);
  }
  before_checkpoint_ -= std::min(before_checkpoint_, served_by_read_);
  for (; served_by_read_ > 0; --served_by_read_, parked_.pop_front()) {
    auto& [waiter, outcome] = parked_.front();
    replace_payloads(outcome, [&](Bytes& value) {
      if (!value.is_cold()) return;
      const store::ColdValue& cold = store::cold_part(value);
      value = store::borrow_from(loads.at(cold.row).value, value.size(), cold.patches);
    });
    ctx.respond(waiter, std::move(outcome));
  }
}

void ValueLoader::put_in_cache(const Load& load, StepContext& ctx) {
  const store::ColdValue& cold = store::cold_part(load.cold);
  const std::shared_ptr<store::LargeValue> owner = cold.owner.lock();
  PAWL_SOMETIMES("cache.compaction-overtakes-a-load", !owner);
  if (!owner || !owner->bytes.is_cold()) return;
  owner->bytes = load.value;
  // Only a second read makes it hot, so that a scan does not displace the hot values.
  owner->was_read = false;
  ctx.effects.cached.push_back({owner, cold.row, load.value.size()});
}

void ValueLoader::on_persisted(PersistSeq seq) {
  if (installing_ && *installing_ <= seq) installing_.reset();
}

void ValueLoader::on_rows_persisted(LogIndex applied, StepContext& ctx) {
  const auto end = unpersisted_.upper_bound(applied);
  for (auto it = unpersisted_.begin(); it != end; it = unpersisted_.erase(it))
    std::ranges::move(it->second, std::back_inserter(ctx.effects.cached));
}

}  // namespace pawl::node
