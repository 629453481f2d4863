#pragma once
// Events on their way to watchers. An event exists once however many watchers get it, and watchers that
// select the same events of a page also share the list of them.

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/client/watch_cursor.h"
#include "core/machine/store/operations.h"

namespace pawl::client {

struct SharedEvent {
  store::Event event;
  /// What the hub's owner has made of it, such as a message, for all watchers. The hub does not look at it.
  mutable std::shared_ptr<const void> converted{};
};
using EventPtr = std::shared_ptr<const SharedEvent>;

/// Never empty.
struct EventList {
  /// Unique within a hub.
  std::uint64_t id = 0;
  std::vector<EventPtr> events;
  std::uint64_t bytes = 0;
};
using EventListPtr = std::shared_ptr<const EventList>;

std::vector<EventPtr> events_in(std::span<const EventListPtr> lists);

inline EventPosition position_of(const store::Event& event) { return {event.entry->revision, event.ordinal}; }

/// What an event counts for in memory: this much for each of its entries, and their keys and values.
inline constexpr std::uint64_t kEventEntryBytes = 256;
std::uint64_t event_bytes(const store::Event& event, bool with_previous);

/// Makes the lists of one page. The page must outlive it.
class PageLists {
 public:
  /// Indexes into the page, in ascending order.
  using Matches = std::vector<std::uint32_t>;

  /// `last_id` is the hub's counter.
  PageLists(std::vector<const store::Event*> page, std::uint64_t& last_id)
      : page_(std::move(page)), last_id_(last_id) {}

  const std::vector<const store::Event*>& page() const { return page_; }
  /// Null if there is no match.
  EventListPtr list_of(const Matches& matches, bool with_previous);

 private:
  const EventPtr& share(std::uint32_t index, bool with_previous);

  std::vector<const store::Event*> page_;
  std::uint64_t& last_id_;
  /// Two places for each event: without its previous entry, and with it.
  std::vector<EventPtr> events_;
  std::map<Matches, EventListPtr> lists_;
  std::map<Matches, EventListPtr> lists_with_previous_;
};

}  // namespace pawl::client
