#include "core/wire/entry_cache.h"

#include <utility>

namespace pawl::wire {

EncodedEntry EntryCache::get(const raft::Entry& entry, GroupId group) {
  const auto at = kept_.find({entry.index, group});
  if (at != kept_.end() && at->second.is_of(entry)) return at->second.encoded;
  EncodedEntry encoded = std::make_shared<const std::string>(encode_entry(entry));
  put(entry, encoded, group);
  return encoded;
}

/// Entries without a command are few and small.
bool EntryCache::Kept::is_of(const raft::Entry& entry) const {
  return term == entry.term && entry.command != nullptr && command.lock() == entry.command;
}

void EntryCache::put(const raft::Entry& entry, EncodedEntry encoded, GroupId group) {
  Kept& kept = kept_[{entry.index, group}];
  if (kept.encoded) bytes_ -= kAroundBytes + kept.encoded->size();
  bytes_ += kAroundBytes + encoded->size();
  kept = {.term = entry.term, .command = entry.command, .encoded = std::move(encoded)};
  shrink();
}

void EntryCache::shrink() {
  while (bytes_ > bytes_max_ && !kept_.empty()) {
    bytes_ -= kAroundBytes + kept_.begin()->second.encoded->size();
    kept_.erase(kept_.begin());
  }
}

}  // namespace pawl::wire
