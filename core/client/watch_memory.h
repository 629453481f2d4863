#pragma once
// The memory that a hub's watchers hold, and which of them may exceed its limit.
//
// A list of events counts once. Each stream that holds it adds the size of a message with those events,
// because a port encodes them for each stream, one batch at a time.

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "core/client/watch_events.h"
#include "core/client/watch_selection.h"

namespace pawl::client {

class WatchMemory {
 public:
  void hold(WatchId stream, const EventList& list);
  void release(WatchId stream, std::span<const EventListPtr> lists);
  std::uint64_t bytes() const { return bytes_; }

  /// A watcher that needs whole revisions frees nothing until it has the rest of one. So one stream at a time
  /// may exceed the limit for that. True if it is this one, until end_overdraft() for all its watchers.
  bool begin_overdraft(WatchId stream, WatchId watcher);
  void end_overdraft(WatchId watcher) { overdrawn_.erase(watcher); }

 private:
  /// How many watchers hold each list: in all, and by stream.
  std::map<std::uint64_t, std::uint64_t> holders_;
  std::map<std::pair<std::uint64_t, WatchId>, std::uint64_t> stream_holders_;
  std::uint64_t bytes_ = 0;
  WatchId overdrawn_stream_;
  std::set<WatchId> overdrawn_;
};

}  // namespace pawl::client
