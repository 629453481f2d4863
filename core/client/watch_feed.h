#pragma once
// One long poll of a history, which serves all its watchers that keep up, and each watcher's place in it.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <span>

#include "core/client/watch_backlog.h"
#include "core/client/watch_events.h"

namespace pawl::client {

using PollId = StrongId<struct PollIdTag>;

struct Feed {
  /// Where the next poll begins; revision 0 until that is known.
  EventPosition position;
  /// All events from `tail_start` to `position`.
  std::deque<store::Event> tail;
  EventPosition tail_start;
  std::uint64_t tail_bytes = 0;
  std::set<WatchId> watchers;
  WatchIndex index;
  PollId poll;
  /// The last response that a quorum stood behind.
  Instant answered_at;
  /// Watchers with WatchSpec::may_read_stale, and when one last joined or was served without a quorum.
  std::size_t stale_readers = 0;
  Instant read_stale_at;
  Backlog backlog;
  /// The one read for the backlog that is under way, or 0.
  PollId backlog_poll;

  void advance(std::span<const store::Event> events, EventPosition end, std::uint64_t tail_bytes_max) {
    for (const store::Event& event : events) {
      tail.push_back(event);
      tail_bytes += event_bytes(event, true);
    }
    position = end;
    while (tail_bytes > tail_bytes_max) {
      tail_bytes -= event_bytes(tail.front(), true);
      tail_start = position_of(tail.front());
      ++tail_start.ordinal;
      tail.pop_front();
    }
  }

  void restart(EventPosition at) {
    position = tail_start = at;
    tail.clear();
    tail_bytes = 0;
  }
};

/// A watcher's state in one group.
struct Lane {
  GroupId group;
  Feed* feed = nullptr;
  /// Earlier events are delivered or buffered. While attached, so are those before the feed's position, and
  /// in a backlog, those before the backlog's position for this watcher.
  EventPosition position;
  bool is_attached = false;
  /// Keys arrived from this group at `position`, so its lane must get there first.
  std::optional<std::uint32_t> follows{};

  EventPosition reached() const { return is_attached ? std::max(position, feed->position) : position; }
};

}  // namespace pawl::client
