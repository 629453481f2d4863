#include "core/client/watch_events.h"

#include "core/base/marks.h"

namespace pawl::client {

std::vector<EventPtr> events_in(std::span<const EventListPtr> lists) {
  std::vector<EventPtr> events;
  for (const EventListPtr& list : lists)
    events.insert(events.end(), list->events.begin(), list->events.end());
  return events;
}

std::uint64_t event_bytes(const store::Event& event, bool with_previous) {
  const auto bytes_of = [](const store::KeyValue& entry) -> std::uint64_t {
    return kEventEntryBytes + entry.key.size() + entry.value.view().size() +
           (entry.session ? entry.session->lock.size() : 0);
  };
  return bytes_of(*event.entry) + (with_previous && event.previous ? bytes_of(*event.previous) : 0);
}

EventListPtr PageLists::list_of(const Matches& matches, bool with_previous) {
  if (matches.empty()) return nullptr;
  EventListPtr& known = (with_previous ? lists_with_previous_ : lists_)[matches];
  PAWL_SOMETIMES("client.watchers-share-a-list-of-events", known != nullptr);
  if (known) return known;
  auto list = std::make_shared<EventList>();
  list->id = ++last_id_;
  list->events.reserve(matches.size());
  for (const std::uint32_t index : matches) {
    list->events.push_back(share(index, with_previous));
    list->bytes += event_bytes(*page_[index], with_previous);
  }
  return known = std::move(list);
}

const EventPtr& PageLists::share(std::uint32_t index, bool with_previous) {
  events_.resize(2 * page_.size());
  const bool has_previous = with_previous && page_[index]->previous;
  EventPtr& shared = events_[2 * std::size_t{index} + (has_previous ? 1 : 0)];
  if (shared) return shared;
  auto made = std::make_shared<SharedEvent>(SharedEvent{*page_[index]});
  if (!has_previous) made->event.previous.reset();
  return shared = std::move(made);
}

}  // namespace pawl::client
