#pragma once
// What a WatchHub keeps for one watcher: its positions, and its events from the buffer to their
// acknowledgement.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/client/watch_feed.h"
#include "core/client/watch_memory.h"

namespace pawl::client {

/// Send it to the watcher, then call WatchHub::acknowledge(). A watcher's first batch has no events.
struct WatchBatch {
  WatchId watcher;
  /// Equal lists have the same events.
  std::vector<EventListPtr> lists;
  /// Resumes after this batch.
  std::string cursor;
  /// With this batch, all events up to and including this revision are delivered.
  std::uint64_t complete_revision = 0;

  std::vector<EventPtr> events() const { return events_in(lists); }
};

struct WatcherState {
  WatchId id;
  WatchSpec spec;
  CursorFormat::Scope scope;
  std::vector<Lane> lanes;
  /// Lanes whose start is not confirmed yet.
  std::size_t unconfirmed = 0;
  /// Detached lanes, which take turns to catch up.
  std::deque<GroupId> behind;
  /// One of its lanes is in a backlog, or is being read for.
  bool is_catching_up = false;
  /// Delivered before `buffer`.
  std::optional<WatchBatch> sealed;
  /// A list lies either before the revision that its lane has reached, or within it.
  std::vector<EventListPtr> buffer;
  std::uint64_t buffer_bytes = 0;
  /// Of the unacknowledged batch.
  std::optional<std::vector<EventListPtr>> sent;
  Instant sent_at;
  bool wants_progress = false;
  std::optional<Error> error;

  WatchId stream() const { return spec.shared_stream == WatchId{} ? id : spec.shared_stream; }
  Lane& lane(GroupId group) { return lanes[group.value - lanes.front().group.value]; }
  bool is_blocked(const Lane& it) const {
    return it.follows && *it.follows < lanes.size() &&
           lanes[*it.follows].reached().revision < it.position.revision;
  }
  /// The matches of `page` from the lane's position on.
  PageLists::Matches select(const Lane& it, const PageLists& page) const;

  /// It has buffered events that it can take only with the rest of their revision.
  bool is_inside_revision() const { return !buffer.empty() && is_withheld(*buffer.back()); }
  bool has_deliverable_events() const { return !buffer.empty() && !is_withheld(*buffer.front()); }
  /// `list` may be null.
  void add(EventListPtr list, WatchMemory& memory);
  /// Turns the buffer into the next batch.
  void seal(const CursorFormat& cursors);
  /// Its batch is read.
  void acknowledge(WatchMemory& memory);
  void release_all(WatchMemory& memory);

 private:
  bool is_withheld(const EventList& list) const;
};

/// A loss concerns every key.
inline bool is_selected(const WatchSpec& spec, const store::Event& event) {
  return event.lost || selects(spec, event.entry->key);
}

}  // namespace pawl::client
