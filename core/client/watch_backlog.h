#pragma once
// The watchers that are behind in one history, and wait for a read of it. Each read serves all that it can.

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/client/watch_cursor.h"
#include "core/client/watch_selection.h"
#include "core/machine/store/operations.h"

namespace pawl::client {

class Backlog {
 public:
  /// `spec` must live until remove().
  void add(WatchId id, const WatchSpec& spec, EventPosition position);
  /// Ignores an unknown watcher.
  void remove(WatchId id);
  bool empty() const { return entries_.empty(); }
  bool contains(WatchId id) const { return entries_.contains(id); }

  /// The watcher whose position is read next. This alternates between the one that is furthest behind,
  /// whose reads also serve those that it reaches, and the one that has waited longest.
  WatchId next_reader();
  /// Extends a read to the keys of the other watchers, if there are so many that this is cheaper.
  void widen(store::ReadEventsRequest& read) const;
  /// Those that a response to `read`, which ends at `end`, leaves without a gap.
  std::vector<WatchId> served_by(const store::ReadEventsRequest& read, EventPosition end) const;

 private:
  struct Entry {
    const WatchSpec* spec = nullptr;
    EventPosition position;
    std::uint64_t turn = 0;
  };

  std::map<WatchId, Entry> entries_;
  std::set<std::pair<EventPosition, WatchId>> by_position_;
  std::map<std::uint64_t, WatchId> by_turn_;
  std::uint64_t last_turn_ = 0;
  bool reads_oldest_position_ = false;
};

}  // namespace pawl::client
