#pragma once
// Converts watch events to etcd's message. Watchers of the same keys that keep up get equal events one after
// the other, so they share one conversion.

#include <algorithm>
#include <span>
#include <vector>

#include "real/edges/etcd/keys.h"

namespace pawl::real::etcd {

class EventResponse {
 public:
  /// Valid until the next call. Other fields than the events are as the previous caller left them.
  pb::WatchResponse& with(std::span<const store::Event> events) {
    if (std::ranges::equal(events, events_)) return response_;
    events_ = std::vector(events.begin(), events.end());
    response_ = {};
    for (const store::Event& event : events) {
      pb::Event& added = *response_.add_events();
      added.set_type(event.deleted ? pb::Event::DELETE : pb::Event::PUT);
      *added.mutable_kv() = key_value(*event.entry);
      if (event.previous) *added.mutable_prev_kv() = key_value(*event.previous);
    }
    return response_;
  }

 private:
  std::vector<store::Event> events_;
  pb::WatchResponse response_;
};

}  // namespace pawl::real::etcd
