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

/// A historical read passes at most twice this many versions of a key.
const tunable::Limit kLandmarkDistance({"limit.versions-per-landmark", 64, 2, 4});

std::uint64_t memory_of(const Version& version) {
  return key_memory(version.key.size(), version.value.size(), version.lifetime != nullptr);
}

/// What dropping the change frees.
std::uint64_t memory_of(const Change& change) {
  std::uint64_t bytes = kChangeBytes;
  if (const Version* replaced = if_live(change.previous.get())) bytes += memory_of(*replaced);
  return change.current->count == 0 ? bytes + memory_of(*change.current) : bytes;
}

}  // namespace

std::uint64_t key_memory(std::uint64_t key_bytes, std::uint64_t value_bytes, bool has_lifetime) {
  return kVersionBytes + key_bytes + value_bytes + (has_lifetime ? kLifetimeBytes + key_bytes : 0);
}

std::uint64_t deletion_memory(const Version& version) {
  return kChangeBytes + memory_of(version) + key_memory(version.key.size(), 0, false);
}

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

const Version* Space::at_revision(const Version* newest, std::uint64_t revision) const {
  for (std::uint64_t passed = 0; newest != nullptr && newest->position.revision > revision; ++passed) {
    if (passed == kLandmarkDistance.value()) {
      kLandmarkDistance.note_use(passed);
      const auto first = landmarks_.lower_bound({newest->key, {revision + 1, 0}});
      if (first != landmarks_.end() && first->first == newest->key && first->second < newest->position)
        newest = history_from(first->second)->current.get();
    }
    newest = newest->previous;
  }
  return if_live(newest);
}

const Version& Space::holder_of(const Version& version) const {
  if (version.borrowed_size == 0) return version;
  const auto holder = holders_.lower_bound({version.key, version.position});
  PAWL_CHECK(holder != holders_.end() && holder->first.first == version.key);
  return *holder->second;
}

Bytes Space::value_of(const Version& version) const {
  const Version& holder = holder_of(version);
  PAWL_SOMETIMES("store.read-finds-a-borrowed-value", &holder != &version);
  PAWL_SOMETIMES("store.borrowed-value-is-cold", &holder != &version && holder.value.is_cold());
  holder.was_read = true;
  return &holder == &version ? version.value : start_of(holder.value, version.borrowed_size);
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
  version.depth = static_cast<std::uint8_t>(
      version.previous == nullptr ? 1 : (version.previous->depth + 1U) % kLandmarkDistance.value());
  if (version.depth == 0) landmarks_.emplace(version.key, version.position);
  account(&version, version.previous);
  all_evictable_ += evictable_bytes(head_.name, version);
  auto added = std::make_shared<const Version>(std::move(version));
  return {added, exchange_newest(added->previous, added)};
}

void Space::remove_landmark(const Version& version) {
  if (version.depth == 0) landmarks_.erase({version.key, version.position});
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
  if (const auto later = history_from({version.position.revision + 1, 0}); later != history_.end()) {
    PAWL_CHECK(postponed_.empty());
    postponed_.assign(later, history_.cend());
    history_.erase(later, history_.end());
  }
  // All versions of an import share one revision, although each step's leave the history.
  const Position dropped =
      is_importing() ? Position{head_.dropped_revision, head_.dropped_ordinal} : Position{};
  const Position before = history_.empty() ? dropped : history_.back().current->position;
  version.position.ordinal = before.revision == version.position.revision ? before.ordinal + 1 : 0;
  const Change& change = history_.emplace_back(index(std::move(version), false));
  history_bytes_ += memory_of(change);
  return change;
}

void Space::restore_order() {
  if (postponed_.empty()) return;
  PAWL_CHECK(history_.empty() || history_.back().current->position < postponed_.front().current->position);
  for (Change& change : std::exchange(postponed_, {})) history_.push_back(std::move(change));
}

Change& Space::change_at(Position position) {
  const auto found = history_from(position);
  PAWL_CHECK(found != history_.end() && found->current->position == position);
  return history_[static_cast<std::size_t>(found - history_.cbegin())];
}

std::pair<VersionPtr, VersionPtr> Space::share_value(Position position) {
  Change& change = change_at(position);
  const VersionPtr before = change.previous;
  PAWL_CHECK(if_live(before.get()) != nullptr && before->borrowed_size == 0);
  PAWL_CHECK(before->size() <= change.current->value.size());
  Version borrower = *before;
  borrower.borrowed_size = static_cast<std::uint32_t>(std::exchange(borrower.value, {}).size());
  history_bytes_ -= memory_of(change);
  change.previous = std::make_shared<const Version>(std::move(borrower));
  history_bytes_ += memory_of(change);
  all_evictable_ -= evictable_bytes(head_.name, *before);
  change.current->previous = change.previous.get();
  if (before->position > Position{head_.dropped_revision, head_.dropped_ordinal})
    change_at(before->position).current = change.previous;
  holders_.erase({before->key, before->position});
  holders_.emplace(KeyPosition{before->key, position}, change.current.get());
  return {before, change.previous};
}

std::optional<Change> Space::restore(Version version) {
  const Version* before = newest(version.key);
  const std::size_t lent = before == nullptr ? 0 : before->borrowed_size;
  const bool borrows = version.borrowed_size != 0;
  if (history_from(version.position) != history_.end() || version.size() < lent ||
      (borrows && !version.value.empty()) ||
      (version.count == 0 && version.size() != 0 && (borrows || lent != 0)))
    return std::nullopt;
  const bool is_dropped = version.position <= Position{head_.dropped_revision, head_.dropped_ordinal};
  if (is_dropped && (version.count == 0 || before != nullptr)) return std::nullopt;
  Change change = index(std::move(version), true);
  if (borrows && lent == 0) ++waiting_borrowers_;
  if (!borrows && lent != 0) {
    --waiting_borrowers_;
    holders_.emplace(KeyPosition{change.current->key, change.current->position}, change.current.get());
  }
  if (!is_dropped) history_bytes_ += memory_of(history_.emplace_back(change));
  return change;
}

void Space::undo(const Change& change) {
  history_bytes_ -= memory_of(change);
  const auto recorded = history_from(change.current->position);
  PAWL_CHECK(recorded != history_.end() && recorded->current == change.current);
  history_.erase(recorded);
  remove_landmark(*change.current);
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
  remove_landmark(dropped);
  if (change.previous && change.previous->borrowed_size != 0) holders_.erase({dropped.key, dropped.position});
  if (dropped.count == 0 && deleted_.find(dropped.key) == &dropped) deleted_.erase(dropped.key);
  head_.dropped_revision = dropped.position.revision;
  head_.dropped_ordinal = dropped.position.ordinal;
  // An import has set a timestamp that is later than all its changes.
  if (head_.imported_revision == 0 || head_.dropped_timestamp < dropped.timestamp)
    head_.dropped_timestamp = dropped.timestamp;
  head_.first_read = std::max(head_.first_read, dropped.position.revision);
  head_.first_event = std::max(head_.first_event, dropped.position.revision + 1);
  return change;
}

}  // namespace pawl::store
