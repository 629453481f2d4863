#pragma once
// The keys of one space in one group: ordered indexes of their newest versions, and the history of recent
// changes. The history serves watches, and keeps alive the older versions that historical reads need. Deleted
// keys have an index of their own, so that they cost a scan nothing.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/machine/commit/messages.h"
#include "core/machine/store/key_index.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/version.h"
#include "core/machine/store/work.h"

namespace pawl::store {

struct Change {
  VersionPtr current;
  /// Null or a deletion if the key was created.
  VersionPtr previous;
};

/// What a key counts for in the quota and in the history.
std::uint64_t key_memory(std::uint64_t key_bytes, std::uint64_t value_bytes, bool has_lifetime);
/// What deleting a live version adds to the history.
std::uint64_t deletion_memory(const Version& version);

/// As SpaceHead::dropped_ordinal: the space has lost no change of its own, but starts at the group's floor.
inline constexpr std::uint32_t kFloorOrdinal = UINT32_MAX;

class Space {
 public:
  explicit Space(commit::SpaceHead head) : head_(std::move(head)) {}

  const commit::SpaceHead& head() const { return head_; }
  commit::SpaceHead& head() { return head_; }
  bool is_importing() const { return head_.import_step != 0; }
  /// Ordered by position.
  const std::deque<Change>& history() const { return history_; }
  std::deque<Change>::const_iterator history_from(Position position) const;
  /// Total length of the current keys and values.
  std::uint64_t payload_bytes() const { return payload_bytes_; }
  std::uint64_t key_count() const { return key_count_; }
  std::uint64_t key_bytes() const { return key_bytes_; }
  std::uint64_t history_bytes() const { return history_bytes_; }
  /// The part of the keys, and of a manually compacted history, that need not be in memory.
  std::uint64_t evictable() const { return head_.manual ? all_evictable_ : live_evictable_; }

  /// It may be a deletion. Null if there is none.
  const Version* newest(std::string_view key) const;
  const KeyIndex& live_keys() const { return live_; }
  /// The for_each functions visit newest versions in key order, until `visit` returns false.
  using Visitor = std::function<bool(const VersionPtr&)>;
  /// Includes deletions.
  void for_each(const KeyRange& range, const Visitor& visit) const;
  void for_each_live(const KeyRange& range, const auto& visit) const {
    for (auto place = live_.locate(range.start); const VersionPtr* it = live_.at(place);
         place = live_.after(place))
      if ((!range.end.empty() && (*it)->key() >= range.end) || !visit(*it)) return;
  }
  /// Includes at least the keys that existed at the revision, which is not compacted. `visit` does its own
  /// charging.
  void for_each_at(const KeyRange& range, std::uint64_t revision, Work& work, const Visitor& visit) const;
  std::uint64_t count_at(const KeyRange& range, std::uint64_t revision, Work& work) const;
  /// Whether the history has a change in the range after the timestamp.
  bool has_change_after(const KeyRange& range, std::uint64_t timestamp, Work& work) const;
  /// The key at a revision that is not compacted; null if it did not exist.
  const Version* at_revision(const Version* newest, std::uint64_t revision) const;
  /// Of a version of this space. It may be cold.
  Bytes value_of(const Version& version) const;
  /// The version that holds the bytes: itself, unless it borrows them.
  const Version& holder_of(const Version& version) const;
  /// Whether the version's value is not just the start of its holder's.
  bool needs_patches(const Version& version) const;
  /// Whether the key's newest version may borrow its value from the next one, with a patch of this size. Now
  /// and then it may not, so that a historical read takes about as long as a copy of the value.
  bool may_borrow(const Version& newest, std::size_t patch_bytes) const;
  /// False while a restored version borrows from one that has not been restored.
  bool is_whole() const { return waiting_borrowers_ == 0; }

  /// Adds a version that is newer than the key's others, and fills in its ordinal, count and create revision.
  /// Beforehand, `count` only tells a write from a deletion.
  /// Changes with later revisions leave the history until restore_order(), so that a transaction across
  /// groups that commits late moves them once, not for each of its writes.
  const Change& add(NewVersion version);
  void restore_order();
  /// The previous version now borrows from the value written at this position. Returns the previous version
  /// as it was and as it is. Call it within the entry of the write, in the order of the writes.
  std::pair<VersionPtr, VersionPtr> share_value(Position position, Patch patch);
  /// The same ahead of the write, for a newest version that is uncommitted. Returns its value. The next call
  /// must add the version from which it borrows.
  Bytes take_value(const Version& newest, Patch patch);
  /// Adds a stored version, in the order of positions. None if the space cannot contain it.
  std::optional<Change> restore(NewVersion version);
  /// Takes back the last add(), which returned this change.
  void undo(const Change& change);
  /// Removes the oldest change from the history.
  Change drop_oldest();

 private:
  using KeyPosition = std::pair<std::string, Position>;

  Change& change_at(Position position);
  Change index(NewVersion version, bool is_stored);
  static KeyPosition place_of(const Version& version) {
    return {std::string(version.key()), version.position};
  }
  /// Call when the version has begun to borrow its value.
  void note_borrower(const Version& version);
  void remove_landmark(const Version& version);
  /// Either may be null. Returns `former`.
  VersionPtr exchange_newest(const Version* former, VersionPtr next);
  KeyIndex& index_of(const Version& version) { return version.count != 0 ? live_ : deleted_; }
  void account(const Version* added, const Version* removed);

  commit::SpaceHead head_;
  KeyIndex live_;
  /// The keys whose newest version is a deletion in the history.
  KeyIndex deleted_;
  std::deque<Change> history_;
  /// The end of the history between add() and restore_order().
  std::vector<Change> postponed_;
  /// Every so many changes of a key in the history.
  std::set<KeyPosition> landmarks_;
  /// The versions that lend their value to the one before them.
  std::map<KeyPosition, const Version*> holders_;
  /// Of the versions that have one.
  std::map<KeyPosition, Patch> patches_;
  std::uint64_t waiting_borrowers_ = 0;
  std::uint64_t payload_bytes_ = 0;
  std::uint64_t key_count_ = 0;
  std::uint64_t key_bytes_ = 0;
  std::uint64_t history_bytes_ = 0;
  std::uint64_t live_evictable_ = 0;
  std::uint64_t all_evictable_ = 0;
};

}  // namespace pawl::store
