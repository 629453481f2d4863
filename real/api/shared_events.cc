#include "real/api/shared_events.h"

namespace pawl::real::api {
namespace {

/// A page of events goes to all watchers that keep up before the next one does.
constexpr std::size_t kKnownBytesMax = 2 * store::kPageBytesMax;
constexpr std::size_t kBytesPerEvent = 512;

}  // namespace

std::vector<StreamReplyPtr> SharedEvents::messages_of(std::span<const store::Event> events) {
  std::vector<StreamReplyPtr> messages;
  messages.reserve(events.size());
  for (const store::Event& event : events) {
    const std::tuple key{event.entry->revision, event.ordinal, event.previous.has_value()};
    auto found = known_.find(key);
    if (found == known_.end() || found->second.event != event) {
      if (bytes_ > kKnownBytesMax) {
        known_.clear();
        bytes_ = 0;
      }
      bytes_ += kBytesPerEvent + encoded_size(event);
      found = known_.insert_or_assign(key, Known{event, convert_(event)}).first;
    }
    messages.push_back(found->second.message);
  }
  return messages;
}

}  // namespace pawl::real::api
