#pragma once
// The reads that a WatchHub sends.

#include "core/client/watch_cursor.h"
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

}  // namespace pawl::client
