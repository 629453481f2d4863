#pragma once
// When a backup of the cluster was last stored, as `pawl backup` has told this node. It survives a restart in
// DIR/backed-up, and is not replicated, so it also works with full disks. Thread-safe.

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
  /// Does not wait for the disk.
  void record_now();

 private:
  const Folder& folder_;
  Log log_;
  std::atomic<std::int64_t> time_ = 0;
  std::atomic<bool> is_writing_ = false;
  std::mutex mutex_;
  std::jthread writer_;
};

}  // namespace pawl::real::backup
