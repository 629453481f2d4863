#include "core/machine/store/space.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <ranges>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/store/cold_value.h"

namespace pawl::store {
namespace {

// Estimates of memory. They decide what is compacted, so all replicas must use the same ones.
constexpr std::uint64_t kVersionBytes = 208;
constexpr std::uint64_t kLifetimeBytes = 192;
constexpr std::uint64_t kChangeBytes = 32;
/// Every page of a historical scan may read this much of the history to find deleted keys.
const tunable::Limit kChangesPerScanMax({"limit.changes-per-scan", 16384, 0, 3});

std::uint64_t memory_of(const Version& version) {
  return kVersionBytes + version.key.size() + version.value.size() +
         (version.lifetime ? kLifetimeBytes + version.key.size() : 0);
}

/// What dropping the change frees.
std::uint64_t memory_of(const Change& change) {
  std::uint64_t bytes = kChangeBytes;
  if (const Version* replaced = if_live(change.previous.get())) bytes += memory_of(*replaced);
  return change.current->count == 0 ? bytes + memory_of(*change.current) : bytes;
}

}  // namespace

std::deque<Change>::const_iterator Space::history_from(Position position) const {
  if (history_.empty() || history_.back().current->position < position) return history_.end();
  return std::ranges::partition_point(history_,
                                      [&](const Change& it) { return it.current->position < position; });
}

const Version* Space::newest(std::string_view key) const {
  const Version* version = live_.find(key);
  return version != nullptr ? version : deleted_.find(key);
}

void Space::for_each(const KeyRange& range, const Visitor& visit) const {
  KeyIndex::Place live = live_.locate(range.start);
  KeyIndex::Place deleted = deleted_.locate(range.start);
  while (true) {
    const VersionPtr* next = live_.at(live);
    const VersionPtr* deletion = deleted_.at(deleted);
    if (deletion != nullptr && (next == nullptr || (*deletion)->key < (*next)->key)) {
      next = deletion;
      deleted = deleted_.after(deleted);
    } else if (next != nullptr) {
      live = live_.after(live);
    }
    if (next == nullptr || !range.contains((*next)->key) || !visit(*next)) return;
  }
}

void Space::for_each_at(const KeyRange& range, std::uint64_t revision, Work& work,
                        const Visitor& visit) const {
  const std::ranges::subrange later(history_from({revision + 1, 0}), history_.end());
  if (later.empty()) return for_each_live(range, visit);
  if (kChangesPerScanMax.is_exceeded_by(later.size()) ||
      later.size() >= deleted_.count(range.start, range.end))
    return for_each(range, visit);
  work.charge(later.size());
  std::vector<const VersionPtr*> deletions;
  for (const Change& change : later)
    if (const Version& it = *change.current; it.count == 0 && range.contains(it.key) && newest(it.key) == &it)
      deletions.push_back(&change.current);
  PAWL_SOMETIMES("store.scan-finds-deleted-keys-in-the-history", !deletions.empty());
  std::ranges::sort(deletions, {}, [](const VersionPtr* it) -> const std::string& { return (*it)->key; });
  auto next = deletions.begin();
  bool goes_on = true;
  for_each_live(range, [&](const VersionPtr& it) {
    while (goes_on && next != deletions.end() && (**next)->key < it->key) goes_on = visit(**next++);
    return goes_on = goes_on && visit(it);
  });
  while (goes_on && next != deletions.end()) goes_on = visit(**next++);
}

/// Either counts the current keys and takes back the later changes, or visits the range, whichever is less.
std::uint64_t Space::count_at(const KeyRange& range, std::uint64_t revision, Work& work) const {
  const std::ranges::subrange later(history_from({revision + 1, 0}), history_.end());
  std::uint64_t count = live_.count(range.start, range.end);
  if (later.size() > count && later.size() > count + deleted_.count(range.start, range.end)) {
    count = 0;
    for_each(range, [&](const VersionPtr& it) {
      if (at_revision(it.get(), revision) != nullptr) ++count;
      return work.charge();
    });
    return count;
  }
  for (const Change& change : later) {
    if (!work.charge()) break;
    if (!range.contains(change.current->key)) continue;
    if (if_live(change.previous.get()) != nullptr) ++count;
    if (change.current->count != 0) --count;
  }
  return count;
}

/// Visits the range, unless that takes longer than reading the later changes.
bool Space::has_change_after(const KeyRange& range, std::uint64_t timestamp, Work& work) const {
  const std::ranges::subrange later(
      std::ranges::partition_point(history_,
                                   [&](const Change& it) { return it.current->timestamp <= timestamp; }),
      history_.end());
  bool has_change = false;
  std::size_t visited = 0;
  for_each(range, [&](const VersionPtr& it) {
    has_change = it->timestamp > timestamp;
    return !has_change && ++visited <= later.size() && work.charge();
  });
  if (has_change || visited <= later.size()) return has_change;
  for (const Change& change : later) {
    if (range.contains(change.current->key)) return true;
    if (!work.charge()) break;
  }
  return false;
}

const Version* Space::at_revision(const Version* newest, std::uint64_t revision) {
  while (newest != nullptr && newest->position.revision > revision) newest = newest->previous;
  return if_live(newest);
}

void Space::account(const Version* added, const Version* removed) {
  if (if_live(added) != nullptr) {
    ++key_count_;
    payload_bytes_ += added->key.size() + added->value.size();
    key_bytes_ += memory_of(*added);
    live_evictable_ += evictable_bytes(head_.name, *added);
  }
  if (if_live(removed) != nullptr) {
    PAWL_CHECK(key_count_ > 0);
    --key_count_;
    payload_bytes_ -= removed->key.size() + removed->value.size();
    key_bytes_ -= memory_of(*removed);
    live_evictable_ -= evictable_bytes(head_.name, *removed);
  }
}

Change Space::index(Version version, bool is_stored) {
  version.previous = newest(version.key);
  if (!is_stored && version.count != 0 && version.moved_revision == 0) {
    const Version* before = if_live(version.previous);
    version.count = before == nullptr ? 1 : before->count + 1;
    version.create_revision = before == nullptr ? version.position.revision : before->create_revision;
  }
  account(&version, version.previous);
  all_evictable_ += evictable_bytes(head_.name, version);
  auto added = std::make_shared<const Version>(std::move(version));
  return {added, exchange_newest(added->previous, added)};
}

VersionPtr Space::exchange_newest(const Version* former, VersionPtr next) {
  if (former != nullptr && next && &index_of(*former) == &index_of(*next))
    return index_of(*former).replace(std::move(next));
  VersionPtr replaced = former == nullptr ? nullptr : index_of(*former).erase(former->key);
  if (next) {
    KeyIndex& target = index_of(*next);
    target.insert(std::move(next));
  }
  return replaced;
}

Change Space::add(Version version) {
  // A transaction across groups can commit below revisions that other keys have taken meanwhile.
  const auto place = history_from({version.position.revision + 1, 0});
  const Position before = place == history_.begin() ? Position{} : std::prev(place)->current->position;
  version.position.ordinal = before.revision == version.position.revision ? before.ordinal + 1 : 0;
  const Change& change = *history_.insert(place, index(std::move(version), false));
  history_bytes_ += memory_of(change);
  return change;
}

std::optional<Change> Space::restore(Version version) {
  if (history_from(version.position) != history_.end()) return std::nullopt;
  if (version.position <= Position{head_.dropped_revision, head_.dropped_ordinal}) {
    if (version.count == 0 || newest(version.key) != nullptr) return std::nullopt;
    return index(std::move(version), true);
  }
  history_bytes_ += memory_of(history_.emplace_back(index(std::move(version), true)));
  return history_.back();
}

void Space::undo(const Change& change) {
  history_bytes_ -= memory_of(change);
  const auto recorded = history_from(change.current->position);
  PAWL_CHECK(recorded != history_.end() && recorded->current == change.current);
  history_.erase(recorded);
  account(change.previous.get(), change.current.get());
  all_evictable_ -= evictable_bytes(head_.name, *change.current);
  const VersionPtr undone = exchange_newest(change.current.get(), change.previous);
  PAWL_CHECK(undone == change.current);
}

Change Space::drop_oldest() {
  PAWL_CHECK(!history_.empty());
  Change change = std::move(history_.front());
  history_.pop_front();
  history_bytes_ -= memory_of(change);
  PAWL_CHECK(history_.empty() == (history_bytes_ == 0));
  if (change.previous) all_evictable_ -= evictable_bytes(head_.name, *change.previous);
  const Version& dropped = *change.current;
  if (dropped.count == 0 && deleted_.find(dropped.key) == &dropped) deleted_.erase(dropped.key);
  head_.dropped_revision = dropped.position.revision;
  head_.dropped_ordinal = dropped.position.ordinal;
  head_.dropped_timestamp = dropped.timestamp;
  head_.first_read = std::max(head_.first_read, dropped.position.revision);
  head_.first_event = std::max(head_.first_event, dropped.position.revision + 1);
  return change;
}

}  // namespace pawl::store
