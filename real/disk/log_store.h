#pragma once
// Term, vote and log of a node, durable in the journal (core/journal). It belongs to one thread at a time:
// the one that boots, then the disk thread.

#include <cstdint>
#include <expected>
#include <functional>
#include <span>
#include <string>
#include <utility>

#include "core/journal/journal.h"
#include "core/raft/raft.h"
#include "real/base/failure.h"
#include "real/disk/disk_write.h"
#include "real/disk/segment_files.h"

namespace pawl::real {

inline constexpr std::uint64_t kSegmentBytes = 8U << 20U;

class LogStore {
 public:
  /// A new log in the folder `path`, which exists and is empty. Error kExitDisk.
  static std::expected<LogStore, Failure> create(const std::string& path);
  /// What lies in the folder, checked whole. Error kExitDisk: something acknowledged is damaged or missing;
  /// then nothing was changed.
  static std::expected<LogStore, Failure> open(const std::string& path, Access access = Access::Own);

  /// What was found, once: term, vote, base and entries. Error kExitDisk.
  std::expected<raft::Boot, Failure> boot();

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
  LogStore(SegmentFiles files, journal::Journal journal, journal::StoredLog found)
      : files_(std::move(files)), journal_(std::move(journal)), found_(std::move(found)) {}

  std::expected<void, Failure> add(const DiskWrite& write);
  std::expected<void, Failure> add(const journal::Record& record);
  std::expected<void, Failure> write_batch();
  std::expected<void, Failure> perform(const journal::Journal::Write& write);

  SegmentFiles files_;
  journal::Journal journal_;
  journal::StoredLog found_;
  std::function<bool()> wait_for_room_;
};

}  // namespace pawl::real
