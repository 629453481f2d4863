#include "core/machine/store/space.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include "core/machine/store/cold_value.h"

namespace pawl::store {
namespace {

// Estimates of memory. They decide what is compacted, so all replicas must use the same ones.
constexpr std::uint64_t kVersionBytes = 208;
constexpr std::uint64_t kLifetimeBytes = 192;
constexpr std::uint64_t kChangeBytes = 32;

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

const Version* Space::newest(std::string_view key) const { return index_.find(index_.locate(key), key); }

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
    --key_count_;
    payload_bytes_ -= removed->key.size() + removed->value.size();
    key_bytes_ -= memory_of(*removed);
    live_evictable_ -= evictable_bytes(head_.name, *removed);
  }
}

Change Space::index(Version version, bool is_stored) {
  const KeyIndex::Place place = index_.locate(version.key);
  version.previous = index_.find(place, version.key);
  if (!is_stored && version.count != 0 && version.moved_revision == 0) {
    const Version* before = if_live(version.previous);
    version.count = before == nullptr ? 1 : before->count + 1;
    version.create_revision = before == nullptr ? version.position.revision : before->create_revision;
  }
  account(&version, version.previous);
  all_evictable_ += evictable_bytes(head_.name, version);
  Change change{std::make_shared<const Version>(std::move(version)), nullptr};
  if (change.current->previous != nullptr)
    change.previous = index_.replace(place, change.current);
  else
    index_.insert(place, change.current);
  return change;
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
  history_.erase(history_from(change.current->position));
  account(change.previous.get(), change.current.get());
  all_evictable_ -= evictable_bytes(head_.name, *change.current);
  const KeyIndex::Place place = index_.locate(change.current->key);
  if (change.previous)
    index_.replace(place, change.previous);
  else
    index_.erase(place);
}

Change Space::drop_oldest() {
  Change change = std::move(history_.front());
  history_.pop_front();
  history_bytes_ -= memory_of(change);
  if (change.previous) all_evictable_ -= evictable_bytes(head_.name, *change.previous);
  const Version& dropped = *change.current;
  if (dropped.count == 0) {
    const KeyIndex::Place place = index_.locate(dropped.key);
    if (index_.find(place, dropped.key) == &dropped) index_.erase(place);
  }
  head_.dropped_revision = dropped.position.revision;
  head_.dropped_ordinal = dropped.position.ordinal;
  head_.dropped_timestamp = dropped.timestamp;
  head_.first_read = std::max(head_.first_read, dropped.position.revision);
  head_.first_event = std::max(head_.first_event, dropped.position.revision + 1);
  return change;
}

}  // namespace pawl::store
