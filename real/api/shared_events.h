#pragma once
// Converts and serializes each event of a port once for all its watchers. Belongs to the thread of their hub.

#include <memory>
#include <span>
#include <vector>

#include "core/client/watch_events.h"
#include "real/api/stream_reply.h"

namespace pawl::real::api {

/// All calls for the events of one hub must give the same `convert`.
inline std::vector<StreamReplyPtr> messages_of(std::span<const client::EventPtr> events,
                                               StreamReplyPtr (*convert)(const store::Event&)) {
  std::vector<StreamReplyPtr> messages;
  messages.reserve(events.size());
  for (const client::EventPtr& shared : events) {
    if (!shared->converted) shared->converted = convert(shared->event);
    messages.push_back(std::static_pointer_cast<const StreamReply>(shared->converted));
  }
  return messages;
}

}  // namespace pawl::real::api
