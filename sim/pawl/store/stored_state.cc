// Checks what a group stores, expires and compacts against the model.

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/store/key_table.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/store/accounting.h"
#include "sim/pawl/store/serial_order.h"

namespace pawl::sim {
namespace {

/// A counter that has gone wrong stays wrong, so it need not be recounted after every entry.
constexpr std::uint64_t kEntriesPerRecount = 32;

/// An upper bound. History is discarded in whole revisions, so it can fall that far below its limit.
std::uint64_t largest_revision_bytes(const std::map<model::KeyName, std::vector<store::VersionPtr>>& stored) {
  constexpr std::uint64_t kChangeBytesMax = 1000;
  std::map<std::uint64_t, std::uint64_t> bytes;
  std::uint64_t most = 0;
  for (const auto& [name, versions] : stored) {
    std::uint64_t previous_size = 0;
    for (const store::VersionPtr& version : versions) {
      // A time to live or a session keeps another copy of the key.
      const std::uint64_t size = (version->has_lifetime() ? 2 : 1) * version->key().size() + version->size();
      most = std::max(most, bytes[version->timestamp] += kChangeBytesMax + size + previous_size);
      previous_size = size;
    }
  }
  return most;
}

}  // namespace

void SerialOrder::mismatch(std::string_view what, const model::KeyName& name) const {
  findings_->violated(oracle::kSerializable,
                      fmt::format("group {}, entry {}: {}: {:?} in space {:?}", group_.value,
                                  replay(group_).context().index.value, what, name.second, name.first),
                      std::string(what));
}

const store::Version* SerialOrder::next_stored(const model::KeyName& name) const {
  const auto log = state_.keys.logs().find(name);
  const std::size_t known = log == state_.keys.logs().end() ? 0 : log->second.writes.size();
  const auto stored = stored_.find(name);
  return stored != stored_.end() && stored->second.size() > known ? stored->second[known].get() : nullptr;
}

bool SerialOrder::is_due(const model::KeyWrite& write) const {
  return write.expiry.is_due(replay(group_).context().now) ||
         (write.entry.session && state_.objects.back().holder(*write.entry.session) == nullptr);
}

void SerialOrder::extend_leases() {
  model::Execution execution(state_, {});
  execution.change_locks([&](model::Locks& locks) {
    locks.give_grace(moment(),
                     [&](const std::string& name) { return state_.keys.group_of({"", name}) == group_; });
  });
  commit(execution, nullptr);
}

/// The model ends a claim that is due only when the group does.
void SerialOrder::expire_locks() {
  const ClusterTime now = replay(group_).context().now;
  const auto has_expired = [&](const machine::Lock& it) {
    return it.ends <= now && state_.keys.group_of({"", it.name}) == group_ &&
           replay(group_).machine().locks().find({it.name, it.token}) == nullptr;
  };
  while (true) {
    const auto claims = state_.objects.back().locks.claims();
    const machine::Lock* oldest = nullptr;
    for (const machine::ListedClaim& it : claims)
      if (has_expired(it.lock) && (oldest == nullptr || it.lock.ends < oldest->ends)) oldest = &it.lock;
    if (oldest == nullptr) return;
    model::Execution execution(state_, {});
    execution.change_locks(
        [&](model::Locks& locks) { expired_claims_ += locks.end(moment(), {oldest->name, oldest->token}); });
    commit(execution, nullptr);
    observe_locks_({.index = replay(group_).context().index, .holders = execution.holder_changes()});
  }
}

/// A hold may delay an expiry, so the model deletes a key that is due only when the group does.
void SerialOrder::expire_keys(const GroupReplay::Step& step) {
  std::map<std::uint64_t, std::set<model::KeyName>> by_timestamp;
  for (const machine::StoreRow& row : step.versions) {
    if (row.version->count != 0) continue;
    // A request may delete a key whose expiry is overdue.
    if (is_upcoming_write(row.version->timestamp)) continue;
    if (row.space == store::kStreamSpace) ++expired_keys_;
    const bool is_sequence = row.space == store::kSequenceExpiries;
    const model::KeyName name{is_sequence ? "" : row.space, std::string(row.version->key())};
    const model::Expiry expiry = model::StateView{state_, state_.serial(), {}}.expiry(name);
    const auto live = state_.keys.live({name.first, name.second});
    const bool expires =
        is_sequence ? live.empty() && expiry.is_due(moment().now)
                    : next_stored(name) == row.version.get() && !live.empty() && is_due(*live.front());
    if (!expires) continue;
    PAWL_SOMETIMES("oracle.sequence-expires", is_sequence);
    PAWL_SOMETIMES("oracle.key-ends-with-its-session", !expiry.is_due(moment().now));
    check_not_early(name, expiry);
    ++expired_keys_;
    by_timestamp[is_sequence ? 0 : row.version->timestamp].insert(name);
  }
  for (const auto& [timestamp, names] : by_timestamp) {
    model::Execution execution(state_, {.timestamp = timestamp});
    for (const model::KeyName& name : names) execution.erase(name);
    commit(execution, nullptr);
  }
}

void SerialOrder::check_not_early(const model::KeyName& name, const model::Expiry& expiry) const {
  if (expiry.is_due(moment().now) && findings_->now() < expiry.not_before)
    mismatch("a key expired early in true time", name);
}

void SerialOrder::check_version(const model::KeyName& name, const store::VersionPtr& version) {
  std::vector<model::KeyWrite>& writes = state_.keys.writes_to(name);
  const auto write = std::ranges::find_if(writes, [](const model::KeyWrite& it) { return !it.ordinal; });
  if (write == writes.end()) return mismatch("a change was stored that no request or expiry explains", name);
  const store::KeyValue entry{.key = std::string(version->key()),
                              .value = replay(group_).machine().keys().space(name.first).value_of(*version),
                              .revision = version->revision(),
                              .create_revision = version->create_revision,
                              .version = version->count,
                              .timestamp = version->timestamp,
                              .session = version->lifetime().session,
                              .size = version->size()};
  if (entry != write->entry || version->expires() != write->expiry.at)
    mismatch("a stored version differs from the model's", name);
  write->ordinal = version->position.ordinal;
}

/// Only a hold, or the limit on the expiries of one entry, lets a group lag behind the model.
void SerialOrder::check_group_without_holds() const {
  const bool expires_all =
      expired_keys_ == 0 || expired_keys_ < tunable::value_of("limit.key-expiries-per-entry");
  const ClusterTime now = expires_all ? moment().now : ClusterTime{};
  check_streams_without_holds(now);
  for (const auto& [name, log] : state_.keys.logs()) {
    if (log.group != group_ || log.writes.empty()) continue;
    if (!log.writes.back().ordinal) mismatch("a committed write was not stored", name);
    if (expires_all && is_due(log.writes.back()))
      mismatch("a key outlived its time to live or its session", name);
  }
  check_ranges_without_holds();
  check_claims_without_holds();
  const model::Objects& objects = state_.objects.back();
  const machine::StateMachine& stored = replay(group_).machine();
  const auto is_here = [&](const std::string& name) { return state_.keys.group_of({"", name}) == group_; };
  for (const auto& [name, expiry] : objects.sequence_expiries)
    if (is_here(name) && expiry.is_due(now)) mismatch("a sequence outlived its time to live", {"", name});
  const auto timed =
      std::ranges::count_if(objects.sequence_expiries, [&](const auto& it) { return is_here(it.first); });
  if (std::cmp_not_equal(stored.keys().space(store::kSequenceExpiries).key_count(), timed))
    mismatch("the stored times to live of sequences differ from the model's", {});
  if (replay(group_).context().index.value % kEntriesPerRecount == 0)
    if (const std::string fault = recount(stored, state_, group_); !fault.empty())
      findings_->violated(oracle::kAccounting, fmt::format("group {}: {}", group_.value, fault), "recount");

  const machine::SequenceList all{.prefix = {}, .limit = UINT32_MAX};
  auto expected = objects.sequences.list(all).sequences;
  std::erase_if(expected, [&](const machine::Sequence& it) { return !is_here(it.name); });
  if (expected != std::get<machine::Listed>(*stored.query(all)).sequences)
    findings_->violated(oracle::kSerializable,
                        fmt::format("group {}, entry {}: the stored sequences differ from the model's",
                                    group_.value, replay(group_).context().index.value));
}

void SerialOrder::check_claims_without_holds() const {
  constexpr std::uint64_t kExpiriesPerEntryMin = 16;
  const machine::LockTable& stored = replay(group_).machine().locks();
  std::uint64_t count = 0;
  for (const auto& [lock, holds] : state_.objects.back().locks.claims()) {
    if (state_.keys.group_of({"", lock.name}) != group_) continue;
    ++count;
    const machine::Lock* found = stored.find({lock.name, lock.token});
    if (found == nullptr || (lock.ends <= moment().now && expired_claims_ < kExpiriesPerEntryMin))
      return mismatch("a lock did not end with its lease", {"", lock.name});
    if (*found != lock || stored.is_holder({lock.name, lock.token}) != holds)
      return mismatch("a stored claim differs from the model's", {"", lock.name});
  }
  if (count != stored.count()) mismatch("a claim is stored that the model lacks", {});
}

void SerialOrder::check_stale_expiries() const {
  const machine::StateMachine& stored = replay(group_).machine();
  stored.keys().space(store::kSequenceExpiries).for_each_live({}, [&](const store::VersionPtr& it) {
    const machine::Outcome found = stored.query(machine::SequenceGet{std::string(it->key())});
    if (found && it->view() == std::to_string(std::get<machine::Found>(*found).sequence.incarnation))
      return true;
    findings_->violated(
        oracle::kAccounting,
        fmt::format("group {}, entry {}: the time to live of the deleted sequence {} is still stored",
                    group_.value, replay(group_).context().index.value, it->key()),
        "stale expiry");
    return false;
  });
}

std::uint64_t SerialOrder::count_history() const {
  const store::KeyTable& keys = replay(group_).machine().keys();
  std::uint64_t count =
      keys.space(store::kKeyCounters).history().size() + keys.space(store::kStreamSpace).history().size();
  for (const auto& [place, horizon] : state_.horizons)
    if (place.second == group_) count += keys.space(place.first).history().size();
  return count;
}

/// History may exceed its limit only behind a hold, or after an entry that dropped as much as one may.
void SerialOrder::check_history_size(std::uint64_t dropped_changes) const {
  const machine::StateMachine& stored = replay(group_).machine();
  const std::uint64_t limit = replay(group_).context().retention.history_bytes;
  const std::uint64_t bytes = stored.store_usage().history_bytes;
  PAWL_SOMETIMES("oracle.history-is-trimmed-beside-a-hold",
                 dropped_changes > 0 && stored.ledger().has_holds());
  if (bytes > limit && !stored.ledger().has_holds() &&
      dropped_changes < tunable::value_of("limit.versions-dropped-per-entry"))
    findings_->violated(oracle::kBounds, fmt::format("group {} keeps {} bytes of history; the limit is {}",
                                                     group_.value, bytes, limit));
}

/// The group chooses when a deleted space goes. New spaces then start above all revisions that it had, and no
/// higher.
void SerialOrder::follow_erased_spaces() {
  const store::KeyTable& stored = replay(group_).machine().keys();
  std::uint64_t& floor = revision_floors_[group_];
  std::set<std::string> existing;
  std::vector<std::string> erased;
  for (const auto& [space, is_deleted] : state_.objects.back().spaces) {
    if (state_.keys.group_of({space, ""}) != group_) continue;
    // A transaction that has committed may not have been applied here yet.
    if (!is_deleted || stored.has_space(space))
      existing.insert(space);
    else
      erased.push_back(space);
  }
  for (const std::string& space : erased) floor = std::max(floor, state_.keys.revision(space));
  if (floor != stored.revision_floor()) mismatch("new spaces do not start just above the deleted ones", {});
  if (erased.empty()) return;
  const commit::SpaceHead& head = stored.space(erased.front()).head();
  state_.floors[group_] = {head.first_read, head.first_event, head.dropped_timestamp};
  model::Execution execution(state_, {});
  for (const std::string& space : erased) {
    state_.objects.back().spaces.erase(space);
    state_.objects.back().compactions.erase(space);
    state_.objects.back().imported_revisions.erase(space);
    state_.horizons[{space, group_}] = state_.floors[group_];
  }
  state_.keys.raise_floor(group_, std::move(existing), state_.serial(), floor);
  commit(execution, nullptr);
}

void SerialOrder::follow_compactions(const std::set<std::string>& except) {
  // A space that has skipped revisions can be compacted before its first write.
  for (const auto& [space, compaction] : state_.objects.back().compactions)
    if (replay(group_).machine().keys().has_space(space)) state_.horizons.try_emplace({space, group_});
  for (const auto& [place, horizon] : state_.horizons)
    if (place.second == group_ && !except.contains(place.first)) check_compaction(place.first);
}

void SerialOrder::check_compaction(const std::string& space) {
  const machine::StateMachine& stored = replay(group_).machine();
  const machine::Retention& limits = replay(group_).context().retention;
  const std::uint64_t bytes = stored.store_usage().history_bytes;
  const commit::SpaceHead& head = stored.keys().space(space).head();
  const model::Horizon before = std::exchange(state_.horizons.at({space, group_}),
                                              {head.first_read, head.first_event, head.dropped_timestamp});
  const store::CompactRequest requested = state_.objects.back().compaction(space);
  const bool starts_at_floor =
      head.dropped_ordinal == store::kFloorOrdinal && head.first_event <= revision_floors_[group_] + 1;
  const auto& imported = state_.objects.back().imported_revisions;
  if (imported.contains(space) && head.first_event == imported.at(space) + 1) return;
  if (starts_at_floor || head.first_event <= std::max(before.first_event, requested.revision)) return;
  const bool is_old =
      std::cmp_less(head.dropped_timestamp, moment().wall.ns / 1000 - limits.history_time.ns / 1000);
  // A deleted space counts as history until its last change is discarded.
  constexpr std::uint64_t kSpaceBytes = 1024;
  const auto floor = state_.floors.find(group_);
  const bool erased_a_space_since =
      floor != state_.floors.end() && floor->second.dropped_timestamp >= head.dropped_timestamp;
  const std::uint64_t last_drop = largest_revision_bytes(stored_) + (erased_a_space_since ? kSpaceBytes : 0);
  if (requested.manual == true || (!is_old && bytes + last_drop <= limits.history_bytes))
    findings_->violated(
        oracle::kSerializable,
        fmt::format("group {} discarded history of space {:?} that it should keep; {} of {} bytes are in use",
                    group_.value, space, bytes, limits.history_bytes));
}

std::string SerialOrder::unfinished_work() const {
  for (GroupId group; group.value < replays_.size(); group = group.next()) {
    const commit::Ledger& ledger = replay(group).machine().ledger();
    if (ledger.has_holds() || !ledger.queue().empty() || !ledger.decisions().empty())
      return fmt::format("group {} has {} holds, {} queued requests and {} decisions", group.value,
                         ledger.holds().size(), ledger.queue().size(), ledger.decisions().size());
  }
  if (!state_.objects.back().imports.empty()) return "an import is not finished";
  // A wrong wall clock can turn expire_at_ms into a very long time to live.
  constexpr Duration kSoon = seconds(5);
  const auto is_soon = [&](const model::Expiry& it) {
    return it.at.ns != 0 && it.not_before < findings_->now() + kSoon;
  };
  for (const auto& [name, log] : state_.keys.logs())
    if (!log.writes.empty() && (!log.writes.back().ordinal || is_soon(log.writes.back().expiry)))
      return fmt::format("key {:?} is still to be stored or to expire", name.second);
  for (const auto& [name, expiry] : state_.objects.back().sequence_expiries)
    if (is_soon(expiry)) return fmt::format("sequence {} has not expired", name);
  return state_.objects.back().locks.claims().empty() ? "" : "a lock has not expired";
}

}  // namespace pawl::sim
