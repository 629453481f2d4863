#pragma once
// Serves archivers: their Backups.ReadLog calls, and their reports of what the node may drop from its log. A
// call keeps nothing once it is answered, so a slow archiver costs no memory. Belongs to the loop's thread.

#include <atomic>
#include <boost/asio/thread_pool.hpp>
#include <mutex>
#include <optional>

#include "core/recovery/kept_log.h"
#include "core/wire/backup.pb.h"
#include "real/api/call.h"
#include "real/backup/last_backup.h"
#include "real/host/host.h"

namespace pawl::real::backup {

class LogServer {
 public:
  LogServer(Host& host, LastBackup& last_backup);

  void read(const NodeStatus& status, const v1::ReadLogRequest& request, const api::Respond& respond);
  void record(const v1::RecordBackupRequest& request);
  void after_step(Instant now);
  /// Waits for the calls that are being answered, and refuses later ones. Any thread.
  void stop();

 private:
  std::optional<Error> check(const NodeStatus& status, const v1::ReadLogRequest& request) const;
  void begin_cut(std::uint64_t id);
  void update_kept_entries();
  Now time_of_last_step() const;

  Host& host_;
  LastBackup& last_backup_;
  recovery::KeptLog kept_;
  Instant last_step_at_;
  Instant update_at_{};
  std::atomic<int> encoding_count_ = 0;

  std::mutex mutex_;
  bool is_stopped_ = false;
  /// The thread that encodes entries starts with the first call that needs it.
  std::optional<boost::asio::thread_pool> encoder_;
};

}  // namespace pawl::real::backup
