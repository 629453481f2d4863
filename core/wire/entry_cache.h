#pragma once
// The encoded forms of the newest entries, so that an entry is encoded once (or, on a follower, never) and
// read back from no disk. Belongs to the thread that owns the node.

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "core/base/ids.h"
#include "core/wire/entry.h"

namespace pawl::wire {

class EntryCache {
 public:
  /// What keeping an entry takes besides its bytes; more than those of a lone request are.
  static constexpr std::uint64_t kAroundBytes = 256;

  /// Takes about `bytes_max` bytes of memory; the entries with the lowest indices go first.
  explicit EntryCache(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// The entry's bytes; encodes and remembers them if they are not here.
  EncodedEntry get(const raft::Entry& entry, GroupId group = kFirstGroup);

  /// Remembers the bytes from which `entry` was read, in the place of what was kept for its index. They are
  /// given for this entry and its copies alone: who sent it may have lied about its term and index.
  void put(const raft::Entry& entry, EncodedEntry encoded, GroupId group = kFirstGroup);

  void clear() {
    kept_.clear();
    bytes_ = 0;
  }

  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Kept {
    Term term;
    std::weak_ptr<const Command> command;
    EncodedEntry encoded;
    bool is_of(const raft::Entry& entry) const;
  };
  void shrink();

  std::uint64_t bytes_max_;
  std::uint64_t bytes_ = 0;
  std::map<std::pair<LogIndex, GroupId>, Kept> kept_;
};

}  // namespace pawl::wire
