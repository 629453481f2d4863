#pragma once
// Term, vote and log of all groups of a node, durable in the journal (core/journal). It belongs to one thread
// at a time: the one that boots, then the disk thread.

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/journal/journal.h"
#include "core/raft/raft.h"
#include "real/base/failure.h"
#include "real/disk/disk_write.h"
#include "real/disk/kept_entries.h"
#include "real/disk/segment_files.h"

namespace pawl::real {

inline constexpr std::uint64_t kSegmentBytes = 8U << 20U;

/// Error kExitDisk: an entry or the members are invalid, or were written by another version.
std::expected<raft::Boot, Failure> decode_log(const journal::StoredLog& log);

class LogStore {
 public:
  /// A new log in the folder `path`, which exists and is empty. Error kExitDisk.
  static std::expected<LogStore, Failure> create(const std::string& path);
  /// A log that stores nothing. Only a restart reads the journal, so a node in memory needs none.
  static LogStore discarding();
  /// What lies in the folder, checked whole. Error kExitDisk: something acknowledged is damaged or missing;
  /// then nothing was changed.
  static std::expected<LogStore, Failure> open(const std::string& path, Access access = Access::Own);

  /// What was found, once, by groups, of which there are so many: term, vote, base and entries. Error
  /// kExitDisk.
  std::expected<std::vector<raft::Boot>, Failure> boot(std::uint64_t groups);
  /// So many groups will write, and none has entries yet; boot() says so, too.
  void expect_groups(std::uint64_t groups);

  /// Before anybody is told what was found (journal::Journal::seal). Errors as with write().
  std::expected<void, Failure> seal();

  /// What write() does when there is no room: it calls `wait`, and tries again if that returns true. Without
  /// it, it fails.
  void when_full(std::function<bool()> wait) { wait_for_room_ = std::move(wait); }

  /// Makes all of `writes` durable, in their order. A crash keeps any beginning of them. Error kExitDisk:
  /// what is on the disk now is unknown, and this process must not write to it again.
  std::expected<void, Failure> write(std::span<const DiskWrite> writes);

  /// Grows with each write by its bytes; begins with those of the log that was found.
  std::uint64_t log_bytes() const { return journal_.log_bytes(); }

 private:
  LogStore(std::optional<SegmentFiles> files, journal::Journal journal,
           std::map<GroupId, journal::StoredLog> found)
      : files_(std::move(files)), journal_(std::move(journal)), found_(std::move(found)) {}

  std::expected<void, Failure> add(const DiskWrite& write);
  std::expected<void, Failure> add(const journal::Record& record);
  std::expected<void, Failure> write_batch();
  std::expected<void, Failure> carry_forward();
  std::expected<void, Failure> perform(const journal::Journal::Write& write);

  std::optional<SegmentFiles> files_;
  journal::Journal journal_;
  std::map<GroupId, journal::StoredLog> found_;
  /// None: there is one group, which needs old segments only for what it will drop.
  std::optional<KeptEntries> kept_;
  /// The log's bytes from which on it is looked again who keeps old segments.
  std::uint64_t carry_at_ = 0;
  std::function<bool()> wait_for_room_;
};

}  // namespace pawl::real
