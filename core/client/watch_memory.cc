#include "core/client/watch_memory.h"

#include "core/base/check.h"
#include "core/base/marks.h"

namespace pawl::client {
namespace {

std::uint64_t message_bytes(const EventList& list) {
  constexpr std::uint64_t kEncodedEntryBytes = 64;
  return list.bytes - list.events.size() * (kEventEntryBytes - kEncodedEntryBytes);
}

/// True if it was the last.
bool remove_holder(auto& holders, const auto& key) {
  const auto found = holders.find(key);
  PAWL_CHECK(found != holders.end());
  if (--found->second > 0) return false;
  holders.erase(found);
  return true;
}

}  // namespace

void WatchMemory::hold(WatchId stream, const EventList& list) {
  if (holders_[list.id]++ == 0) bytes_ += list.bytes;
  if (stream_holders_[{list.id, stream}]++ == 0) bytes_ += message_bytes(list);
}

void WatchMemory::release(WatchId stream, std::span<const EventListPtr> lists) {
  for (const EventListPtr& list : lists) {
    if (remove_holder(holders_, list->id)) bytes_ -= list->bytes;
    if (remove_holder(stream_holders_, std::pair(list->id, stream))) bytes_ -= message_bytes(*list);
  }
}

bool WatchMemory::begin_overdraft(WatchId stream, WatchId watcher) {
  if (!overdrawn_.empty() && overdrawn_stream_ != stream) return false;
  PAWL_SOMETIMES("client.watch-exceeds-the-budget-to-finish-a-revision");
  overdrawn_stream_ = stream;
  overdrawn_.insert(watcher);
  return true;
}

}  // namespace pawl::client
