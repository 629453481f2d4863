#pragma once
// When a backup of the cluster was last stored, and how far its archive is, as `pawl backup` has told this
// node. It survives a restart in DIR/backed-up, and is not replicated, so it also works with full disks.
// Thread-safe.

#include <atomic>
#include <cstdint>
#include <mutex>
#include <thread>

#include "real/base/log.h"
#include "real/disk/folder.h"

namespace pawl::real::backup {

class LastBackup {
 public:
  LastBackup(const Folder& folder, const Log& log);

  /// In seconds since 1970; 0 if there was none.
  std::int64_t time() const { return time_; }
  /// Whether an archiver has reported within recovery::kArchiverAbsenceMax.
  bool is_followed() const;
  /// In seconds; 0 if no archiver follows.
  std::int64_t archive_lag() const;

  // These do not wait for the disk.
  void record_now();
  /// `complete_us` is as in RecordBackupRequest.
  void record_archive(std::uint64_t complete_us);

 private:
  void write();

  const Folder& folder_;
  Log log_;
  std::atomic<std::int64_t> time_ = 0;
  /// The last report of an archiver, and the time from which its lag counts.
  std::atomic<std::int64_t> followed_at_ = 0;
  std::atomic<std::int64_t> lagging_since_ = 0;
  std::atomic<std::int64_t> written_at_ = 0;
  std::atomic<bool> is_writing_ = false;
  std::mutex mutex_;
  std::jthread writer_;
};

}  // namespace pawl::real::backup
