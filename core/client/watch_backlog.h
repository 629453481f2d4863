#pragma once
// The watchers that are behind in one history, and wait for a read of it. Each read serves all that it can.

#include <cstdint>
#include <map>
#include <vector>

#include "core/client/watch_cursor.h"
#include "core/client/watch_requests.h"
#include "core/client/watch_selection.h"
#include "core/machine/store/operations.h"

namespace pawl::client {

class Backlog {
 public:
  /// `spec` must live until remove().
  void add(WatchId id, const WatchSpec& spec, EventPosition position);
  /// Ignores an unknown watcher.
  void remove(WatchId id);
  bool empty() const { return cohort_of_.empty(); }
  bool contains(WatchId id) const { return cohort_of_.contains(id); }
  /// This is later than the position that was added if the watcher has skipped pages.
  EventPosition position(WatchId id) const { return cohort_of_.at(id)->position; }

  /// The watcher whose position is read next. This alternates between the position that is furthest behind,
  /// whose reads also serve those that it reaches, and the one that has waited longest.
  WatchId next_reader();
  /// Extends a read to the keys of the other watchers, if there are so many that this is cheaper.
  void widen(store::ReadEventsRequest& read) const;
  /// Those that a response to `read`, which ends at `end`, leaves without a gap.
  std::vector<WatchId> served_by(const store::ReadEventsRequest& read, EventPosition end) const;
  /// As served_by(), but watchers that have no event in the page may instead move to its end, and go on
  /// waiting there. They move as one, so a long history does not cost its pages times its watchers.
  std::vector<WatchId> skip_or_serve(const store::ReadEventsRequest& read, const EventPage& page);

 private:
  /// The watchers at one position.
  struct Cohort {
    EventPosition position;
    std::uint64_t turn = 0;
    std::map<WatchId, const WatchSpec*> watchers;
    WatchIndex index;
    /// These two cover every watcher, and do not shrink when one leaves.
    store::KeyRange keys;
    bool with_previous = false;
  };
  using Cohorts = std::map<EventPosition, Cohort>;

  void join(Cohort& cohort, WatchId id, const WatchSpec& spec);
  /// Null if no cohort may skip the page.
  const Cohort* largest_that_may_skip(const store::ReadEventsRequest& read, const EventPage& page) const;
  /// Puts a cohort that was taken out at a position, where it absorbs the one that is there.
  void put_back(Cohorts::node_type cohort, EventPosition position);

  Cohorts cohorts_;
  std::map<WatchId, Cohort*> cohort_of_;
  std::map<std::uint64_t, Cohort*> by_turn_;
  std::uint64_t last_turn_ = 0;
  bool reads_oldest_position_ = false;
};

}  // namespace pawl::client
