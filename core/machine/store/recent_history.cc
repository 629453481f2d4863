#include "core/machine/store/recent_history.h"

#include <algorithm>
#include <memory>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/store/cold_value.h"

namespace pawl::store {
namespace {

/// One call forgets at most so many changes for their age.
constexpr std::uint64_t kForgottenPerSweep = 16384;

std::uint64_t kept_bytes(const Change& change) {
  constexpr std::uint64_t kKeptVersionBytes = 224;
  const auto of = [](const VersionPtr& it) {
    return it ? kKeptVersionBytes + it->key().size() + it->stored_size() : 0;
  };
  return of(change.current) + of(change.previous);
}

/// `value` begins with the version's value, or is empty. The copy is out of the cache's reach.
VersionPtr with_value(const Version& version, Bytes value) {
  VersionFields copy = version.fields();
  copy.borrowed_size = static_cast<std::uint32_t>(version.size());
  copy.patch = {};
  copy.value = std::move(value);
  return Version::make(copy);
}

bool is_large(const VersionPtr& version) { return version && version->size() > kSmallValueBytesMax; }

/// A value with patches takes new memory and time, which is spent only while there is room.
VersionPtr owning_copy(const Space& space, const VersionPtr& version, bool has_room) {
  if (!is_large(version)) return version;
  const Version& holder = space.holder_of(*version);
  if (holder.is_cold()) return with_value(*version, {});
  if (!space.needs_patches(*version)) return with_value(*version, holder.value());
  return with_value(*version, has_room ? space.value_of(*version) : Bytes());
}

}  // namespace

Bytes RecentHistory::value_of(const Version& kept) {
  PAWL_CHECK(!is_missing(kept));
  return borrow_from(kept.value(), kept.size());
}

const RecentHistory::Tail* RecentHistory::find(std::string_view space) const {
  const auto found = tails_.find(space);
  return found == tails_.end() ? nullptr : &found->second;
}

Position RecentHistory::last_lost(std::string_view name, const Space& space) const {
  if (const Tail* tail = find(name)) return tail->lost;
  Position lost{space.head().dropped_revision, space.head().dropped_ordinal};
  // The space has dropped nothing itself. It starts at the floor, which another space has raised.
  if (lost.ordinal == kFloorOrdinal && !floors_.empty())
    lost.revision = std::min(lost.revision, floors_.front().second);
  return lost;
}

RecentHistory::Tail& RecentHistory::tail_of(const Space& space, ClusterTime now) {
  auto found = tails_.find(space.head().name);
  if (found == tails_.end()) {
    Tail tail{.lost = last_lost(space.head().name, space), .lost_timestamp = space.head().dropped_timestamp};
    found = tails_.emplace(space.head().name, std::move(tail)).first;
  }
  found->second.until = now + kRecentHistoryTime;
  return found->second;
}

void RecentHistory::on_drop(const Space& space, bool is_recent, ClusterTime now) {
  if (!is_recent || now >= readers_until_) {
    if (const auto found = tails_.find(space.head().name); found != tails_.end()) {
      bytes_ -= found->second.bytes;
      tails_.erase(found);
    }
    return;
  }
  PAWL_SOMETIMES("store.dropped-change-is-kept-for-readers");
  const Change& oldest = space.history().front();
  Tail& tail = tail_of(space, now);
  // Only running watches still get what a requested compaction has removed.
  const std::uint64_t revision = oldest.current->position.revision;
  if (revision <= space.head().first_read && revision != space.head().dropped_revision)
    tail.lost_timestamp = std::max(tail.lost_timestamp, oldest.current->timestamp);
  const bool has_room = bytes_ < bytes_max_;
  tail.changes.push_back(
      {{owning_copy(space, oldest.current, has_room), owning_copy(space, oldest.previous, has_room)},
       tail.until});
  const std::uint64_t bytes = kept_bytes(tail.changes.back().change);
  tail.bytes += bytes;
  bytes_ += bytes;
}

void RecentHistory::on_erase(const Space& space, std::uint64_t floor, ClusterTime now) {
  Tail& tail = tail_of(space, now);
  // Only running watches still get the changes of a deleted space.
  tail.lost_timestamp = std::max(tail.lost_timestamp, space.head().dropped_timestamp);
  floors_.emplace_back(tail.until, floor);
}

void RecentHistory::pop(Tail& tail) {
  const Change& oldest = tail.changes.front().change;
  tail.lost = oldest.current->position;
  tail.lost_timestamp = std::max(tail.lost_timestamp, oldest.current->timestamp);
  tail.bytes -= kept_bytes(oldest);
  bytes_ -= kept_bytes(oldest);
  tail.stripped -= std::min<std::size_t>(tail.stripped, 1);
  tail.changes.pop_front();
}

/// Watches on other keys need no values, so one key's large values go first.
void RecentHistory::shrink(Tail& tail, std::uint64_t bytes_max) {
  for (; tail.bytes > bytes_max && tail.stripped < tail.changes.size(); ++tail.stripped) {
    Change& change = tail.changes[tail.stripped].change;
    const std::uint64_t before = kept_bytes(change);
    for (VersionPtr* version : {&change.current, &change.previous})
      if (is_large(*version)) *version = with_value(**version, {});
    PAWL_SOMETIMES("store.kept-change-gives-up-its-values", kept_bytes(change) < before);
    tail.bytes -= before - kept_bytes(change);
    bytes_ -= before - kept_bytes(change);
  }
  while (tail.bytes > bytes_max) pop(tail);
}

void RecentHistory::limit(ClusterTime now, std::uint64_t bytes_max) {
  bytes_max_ = bytes_max;
  while (bytes_ > bytes_max) {
    Tail& largest =
        std::ranges::max_element(tails_, {}, [](const auto& it) { return it.second.bytes; })->second;
    shrink(largest, largest.bytes - std::min(bytes_ - bytes_max, (largest.bytes + 1) / 2));
  }
  if (tails_.empty() || now < sweep_at_) return;
  std::uint64_t left = kForgottenPerSweep;
  for (auto next = tails_.begin(); next != tails_.end();) {
    Tail& tail = next->second;
    for (; left > 0 && !tail.changes.empty() && tail.changes.front().until <= now; --left) pop(tail);
    next = tail.changes.empty() && tail.until <= now ? tails_.erase(next) : std::next(next);
  }
  while (!floors_.empty() && floors_.front().first <= now) floors_.pop_front();
  if (left > 0) sweep_at_ = now + seconds(1);
}

}  // namespace pawl::store
