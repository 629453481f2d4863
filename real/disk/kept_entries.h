#pragma once
// The entries that count in the journal of a node of several groups, once more in memory. A group that writes
// little would keep the journal's oldest segments from being used again, whatever the others write: its
// entries are written anew from here (journal::Journal::carry).

#include <cstdint>
#include <list>
#include <vector>

#include "core/journal/replay.h"
#include "real/disk/disk_write.h"

namespace pawl::real {

class KeptEntries {
 public:
  explicit KeptEntries(std::uint64_t groups) : entries_(groups) {}

  /// Does to them what the write does to the log.
  void take(const DiskWrite& write) {
    Entries& entries = entries_[write.group.value];
    if (write.reset_to) drop_to(LogIndex{UINT64_MAX}, entries);
    while (write.truncate_from && !entries.empty() && entries.back().position.index >= *write.truncate_from) {
      bytes_ -= entries.back().bytes->size();
      entries.pop_back();
    }
    for (const DiskWrite::Entry& entry : write.append) add(write.group, entry);
    if (write.compact_to) drop_to(write.compact_to->index, entries);
  }
  void add(GroupId group, DiskWrite::Entry entry) {
    bytes_ += entry.bytes->size();
    entries_[group.value].push_back(std::move(entry));
  }

  /// All behind the group's base.
  std::vector<journal::StoredEntry> of(GroupId group) const {
    std::vector<journal::StoredEntry> copies;
    for (const auto& [position, bytes] : entries_[group.value]) copies.push_back({position, *bytes});
    return copies;
  }
  /// Of all groups.
  std::uint64_t bytes() const { return bytes_; }

 private:
  /// Most are empty, and then a list takes no memory.
  using Entries = std::list<DiskWrite::Entry>;

  void drop_to(LogIndex index, Entries& entries) {
    for (; !entries.empty() && entries.front().position.index <= index; entries.pop_front())
      bytes_ -= entries.front().bytes->size();
  }

  std::vector<Entries> entries_;
  std::uint64_t bytes_ = 0;
};

}  // namespace pawl::real
