#pragma once
// The reads that a WatchHub sends, and what their responses mean.

#include <algorithm>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "core/client/watch_cursor.h"
#include "core/client/watch_events.h"
#include "core/client/watch_selection.h"
#include "core/machine/store/operations.h"

namespace pawl::client {

inline store::ReadEventsRequest read_from(const EventSource& source, EventPosition position) {
  store::ReadEventsRequest request;
  request.space = source.space;
  request.group = static_cast<std::uint32_t>(source.group.value);
  request.ephemeral = source.ephemeral;
  request.revision = position.revision;
  request.ordinal = position.ordinal;
  return request;
}

inline store::ReadEventsRequest read_selected(const WatchSpec& spec, GroupId group, EventPosition position) {
  store::ReadEventsRequest request = read_from(source_of(spec, group), position);
  request.prefix = spec.prefix;
  request.start = spec.key.empty() ? spec.start : spec.key;
  request.end = spec.key.empty() ? spec.end : spec.key + '\0';
  request.with_previous = spec.with_previous;
  return request;
}

/// The feed may lag, so "now" and "not compacted" need a linearizable read. Its range holds no key, except in
/// a ranged space, where the keys decide whether a group's compaction matters.
inline store::ReadEventsRequest read_to_confirm(const WatchSpec& spec, GroupId group,
                                                EventPosition position) {
  if (store::is_ranged(spec.space)) return read_selected(spec, group, position);
  store::ReadEventsRequest request = read_from(source_of(spec, group), position);
  request.end = std::string(1, '\0');
  return request;
}

/// Every later write to the keys has a higher revision than this scan, in whichever group it happens.
inline store::ScanKeysRequest scan_for_revision(const store::ReadEventsRequest& keys) {
  return {.space = keys.space,
          .prefix = keys.prefix,
          .start = keys.start,
          .end = keys.end,
          .limit = 1,
          .omit_values = true};
}

inline bool is_transient(ErrorCode code) {
  return code == ErrorCode::NotLeader || code == ErrorCode::Overloaded ||
         certainty(code) == Certainty::MayHaveHappened;
}

inline Error group_unavailable(GroupId group) {
  return {ErrorCode::NotLeader, "this node cannot read group " + std::to_string(group.value) +
                                    "; resume the watch from its last cursor on another node"};
}

/// It points into the outcome.
struct EventPage {
  std::span<const store::Event> events;
  EventPosition end;
  std::optional<std::uint32_t> moved_from{};

  /// Leaves an incomplete last revision to the next page, unless the page holds nothing else.
  static std::expected<EventPage, Error> read(const store::ReadEventsRequest& request,
                                              const machine::Outcome& outcome) {
    if (!outcome) return std::unexpected(outcome.error());
    if (const auto* scan = store::reply_as<store::ScanKeysReply>(*outcome))
      return EventPage{{}, {scan->revision + 1, 0}};
    const auto* reply = store::reply_as<store::ReadEventsReply>(*outcome);
    const auto has_entry = [](const store::Event& event) { return event.entry.has_value(); };
    if (reply == nullptr || reply->revision == 0 || !std::ranges::all_of(reply->events, has_entry))
      return std::unexpected(group_unavailable({request.group}));
    const EventPosition start{request.revision, request.ordinal};
    EventPage page{reply->events, std::max(start, EventPosition{reply->revision, reply->ordinal}),
                   reply->moved_from};
    if (reply->more && page.end.revision > start.revision) {
      page.end.ordinal = 0;
      page.events = {page.events.begin(), std::ranges::lower_bound(page.events, page.end, {}, position_of)};
    }
    return page;
  }
};

}  // namespace pawl::client
