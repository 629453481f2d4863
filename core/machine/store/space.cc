#include "core/machine/store/space.h"

#include <algorithm>
#include <bit>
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

/// A patch counts for this much more than its bytes, against the size of a whole copy.
const tunable::Limit kPatchOverhead({"limit.patch-overhead", 128, 8, 64});
/// Trimming asks for the memory of a change this many changes ahead.
constexpr std::size_t kDropPrefetchDistance = 8;

std::uint64_t memory_of(const Version& version) {
  return key_memory(version.key().size(), version.stored_size(), version.has_lifetime());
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
  return kChangeBytes + memory_of(version) + key_memory(version.key().size(), 0, false);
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
    if (deletion != nullptr && (next == nullptr || (*deletion)->key() < (*next)->key())) {
      next = deletion;
      deleted = deleted_.after(deleted);
    } else if (next != nullptr) {
      live = live_.after(live);
    }
    if (next == nullptr || !range.contains((*next)->key()) || !visit(*next)) return;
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
    if (const Version& it = *change.current;
        it.count == 0 && range.contains(it.key()) && newest(it.key()) == &it)
      deletions.push_back(&change.current);
  PAWL_SOMETIMES("store.scan-finds-deleted-keys-in-the-history", !deletions.empty());
  std::ranges::sort(deletions, {}, [](const VersionPtr* it) { return (*it)->key(); });
  auto next = deletions.begin();
  bool goes_on = true;
  for_each_live(range, [&](const VersionPtr& it) {
    while (goes_on && next != deletions.end() && (**next)->key() < it->key()) goes_on = visit(**next++);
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
    if (!range.contains(change.current->key())) continue;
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
    if (range.contains(change.current->key())) return true;
    if (!work.charge()) break;
  }
  return false;
}

const Version* Space::at_revision(const Version* newest, std::uint64_t revision) const {
  for (std::uint64_t passed = 0; newest != nullptr && newest->position.revision > revision; ++passed) {
    if (passed == kLandmarkDistance.value()) {
      kLandmarkDistance.note_use(passed);
      const auto first = landmarks_.lower_bound({std::string(newest->key()), {revision + 1, 0}});
      if (first != landmarks_.end() && first->first == newest->key() && first->second < newest->position)
        newest = history_from(first->second)->current.get();
    }
    newest = newest->previous;
  }
  return if_live(newest);
}

const Version& Space::holder_of(const Version& version) const {
  if (version.borrowed_size() == 0) return version;
  const auto holder = holders_.lower_bound(place_of(version));
  PAWL_CHECK(holder != holders_.end() && holder->first.first == version.key());
  return *holder->second;
}

bool Space::needs_patches(const Version& version) const {
  if (version.borrowed_size() == 0) return false;
  const auto first = patches_.lower_bound(place_of(version));
  return first != patches_.end() && first->first < place_of(holder_of(version));
}

bool Space::may_borrow(const Version& newest, std::size_t patch_bytes) const {
  if (patch_bytes == 0) {
    const auto first = patches_.lower_bound({std::string(newest.key()), {}});
    if (first == patches_.end() || first->first.first != newest.key()) return true;
  }
  // A power of two, so that a value that grows cannot skip its copies.
  const std::uint64_t writes_per_copy =
      std::bit_floor(newest.size() / (kPatchOverhead.value() + patch_bytes));
  if (writes_per_copy != 0 && newest.count % writes_per_copy != 0) return true;
  kPatchOverhead.note_use(kPatchOverhead.value());
  return false;
}

Bytes Space::value_of(const Version& version) const {
  const Version& holder = holder_of(version);
  PAWL_SOMETIMES("store.read-finds-a-borrowed-value", &holder != &version);
  PAWL_SOMETIMES("store.borrowed-value-is-cold", &holder != &version && holder.is_cold());
  holder.mark_read();
  if (&holder == &version) return version.value();
  std::vector<Patch> patches;
  const auto end = patches_.lower_bound(place_of(holder));
  for (auto it = patches_.lower_bound(place_of(version)); it != end; ++it) patches.push_back(it->second);
  PAWL_SOMETIMES("store.read-applies-several-patches", patches.size() > 1);
  PAWL_SOMETIMES("store.patched-value-is-cold", !patches.empty() && holder.is_cold());
  return borrow_from(holder.value(), version.size(), std::move(patches));
}

void Space::account(const Version* added, const Version* removed) {
  if (if_live(added) != nullptr) {
    ++key_count_;
    payload_bytes_ += added->key().size() + added->stored_size();
    key_bytes_ += memory_of(*added);
    live_evictable_ += evictable_bytes(head_.name, *added);
  }
  if (if_live(removed) != nullptr) {
    PAWL_CHECK(key_count_ > 0);
    --key_count_;
    payload_bytes_ -= removed->key().size() + removed->stored_size();
    key_bytes_ -= memory_of(*removed);
    live_evictable_ -= evictable_bytes(head_.name, *removed);
  }
}

Change Space::index(NewVersion version, bool is_stored) {
  VersionPtr* const live = live_.find_to_replace(version->key());
  const Version* const previous = live != nullptr ? live->get() : deleted_.find(version->key());
  version->previous = previous;
  if (!is_stored && version->count != 0 && version->moved_revision() == 0) {
    version->count = live == nullptr ? 1 : previous->count + 1;
    version->create_revision = live == nullptr ? version->position.revision : previous->create_revision;
  }
  version->depth =
      static_cast<std::uint8_t>(previous == nullptr ? 1 : (previous->depth + 1U) % kLandmarkDistance.value());
  if (version->depth == 0) landmarks_.insert(place_of(*version));
  if (version->borrowed_size() != 0)
    note_borrower(*version);
  else if (previous != nullptr && previous->borrowed_size() != 0)
    holders_.emplace(place_of(*version), version.get());
  account(version.get(), previous);
  all_evictable_ += evictable_bytes(head_.name, *version);
  VersionPtr added = std::move(version);
  VersionPtr replaced =
      live != nullptr && added->count != 0 ? std::exchange(*live, added) : exchange_newest(previous, added);
  return {std::move(added), std::move(replaced)};
}

void Space::note_borrower(const Version& version) {
  holders_.erase(place_of(version));
  if (!version.patch().bytes.empty()) patches_.emplace(place_of(version), version.patch());
}

void Space::remove_landmark(const Version& version) {
  if (version.depth == 0) landmarks_.erase(place_of(version));
}

VersionPtr Space::exchange_newest(const Version* former, VersionPtr next) {
  if (former != nullptr && next && &index_of(*former) == &index_of(*next))
    return std::exchange(*index_of(*former).find_to_replace(former->key()), std::move(next));
  VersionPtr replaced = former == nullptr ? nullptr : index_of(*former).erase(former->key());
  if (next) {
    KeyIndex& target = index_of(*next);
    target.insert(std::move(next));
  }
  return replaced;
}

const Change& Space::add(NewVersion version) {
  Position& position = version->position;
  // A transaction across groups can commit below revisions that other keys have taken meanwhile.
  if (const auto later = history_from({position.revision + 1, 0}); later != history_.end()) {
    PAWL_CHECK(postponed_.empty());
    postponed_.assign(later, history_.cend());
    history_.erase(later, history_.end());
  }
  // All versions of an import share one revision, although each step's leave the history.
  const Position dropped =
      is_importing() ? Position{head_.dropped_revision, head_.dropped_ordinal} : Position{};
  const Position before = history_.empty() ? dropped : history_.back().current->position;
  position.ordinal = before.revision == position.revision ? before.ordinal + 1 : 0;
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

std::pair<VersionPtr, VersionPtr> Space::share_value(Position position, Patch patch) {
  Change& change = change_at(position);
  const VersionPtr before = change.previous;
  PAWL_CHECK(if_live(before.get()) != nullptr && before->borrowed_size() == 0);
  PAWL_CHECK(before->size() <= change.current->size());
  VersionFields fields = before->fields();
  fields.borrowed_size = static_cast<std::uint32_t>(std::exchange(fields.value, {}).size());
  fields.patch = std::move(patch);
  NewVersion borrower = Version::make(fields);
  borrower->previous = before->previous;
  borrower->depth = before->depth;
  history_bytes_ -= memory_of(change);
  change.previous = std::move(borrower);
  history_bytes_ += memory_of(change);
  all_evictable_ -= evictable_bytes(head_.name, *before);
  change.current->previous = change.previous.get();
  if (before->position > Position{head_.dropped_revision, head_.dropped_ordinal})
    change_at(before->position).current = change.previous;
  note_borrower(*change.previous);
  if (change.current->borrowed_size() == 0) holders_.emplace(place_of(*change.current), change.current.get());
  return {before, change.previous};
}

Bytes Space::take_value(const Version& newest, Patch patch) {
  account(nullptr, &newest);
  all_evictable_ -= evictable_bytes(head_.name, newest);
  Bytes value = newest.lend_value(std::move(patch));
  account(&newest, nullptr);
  note_borrower(newest);
  return value;
}

std::optional<Change> Space::restore(NewVersion version) {
  const Version* before = newest(version->key());
  const std::size_t lent = before == nullptr ? 0 : before->borrowed_size();
  const bool borrows = version->borrowed_size() != 0;
  const Patch& patch = version->patch();
  if (history_from(version->position) != history_.end() || version->size() < lent ||
      (borrows && (version->large_value() || !version->view().empty())) ||
      patch.offset + patch.bytes.size() > version->borrowed_size() ||
      (version->count == 0 && version->size() != 0 && (borrows || lent != 0)))
    return std::nullopt;
  const bool is_dropped = version->position <= Position{head_.dropped_revision, head_.dropped_ordinal};
  if (is_dropped && (version->count == 0 || before != nullptr)) return std::nullopt;
  Change change = index(std::move(version), true);
  if (borrows && lent == 0) ++waiting_borrowers_;
  if (!borrows && lent != 0) --waiting_borrowers_;
  if (!is_dropped) history_bytes_ += memory_of(history_.emplace_back(change));
  return change;
}

void Space::undo(const Change& change) {
  history_bytes_ -= memory_of(change);
  const auto recorded = history_from(change.current->position);
  PAWL_CHECK(recorded != history_.end() && recorded->current == change.current);
  history_.erase(recorded);
  remove_landmark(*change.current);
  if (!holders_.empty()) holders_.erase(place_of(*change.current));
  if (!patches_.empty()) patches_.erase(place_of(*change.current));
  account(change.previous.get(), change.current.get());
  all_evictable_ -= evictable_bytes(head_.name, *change.current);
  const VersionPtr undone = exchange_newest(change.current.get(), change.previous);
  PAWL_CHECK(undone == change.current);
}

Change Space::drop_oldest() {
  PAWL_CHECK(!history_.empty());
  if (history_.size() > kDropPrefetchDistance) {
    const Change& later = history_[kDropPrefetchDistance];
    prefetch_version(later.current.get());
    prefetch_version(later.previous.get());
  }
  Change change = std::move(history_.front());
  history_.pop_front();
  history_bytes_ -= memory_of(change);
  PAWL_CHECK(history_.empty() == (history_bytes_ == 0));
  if (change.previous) all_evictable_ -= evictable_bytes(head_.name, *change.previous);
  const Version& dropped = *change.current;
  remove_landmark(dropped);
  if (change.previous && change.previous->borrowed_size() != 0) {
    holders_.erase(place_of(dropped));
    patches_.erase(place_of(*change.previous));
  }
  if (dropped.count == 0 && deleted_.find(dropped.key()) == &dropped) deleted_.erase(dropped.key());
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
