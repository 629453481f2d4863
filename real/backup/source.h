#pragma once
// Serves a node's Backups.Read calls, each on its own thread, and owns the parts that serve the other
// methods.

#include <array>
#include <memory>
#include <mutex>
#include <thread>

#include "real/api/call.h"
#include "real/backup/last_backup.h"
#include "real/backup/log_server.h"
#include "real/host/host.h"

namespace pawl::real::backup {

class Transfer;

class Source final : public TurnHook {
 public:
  /// Adds itself to the host. The rate limits each call; 0 is unlimited.
  Source(Host& host, const Folder& folder, const RowStore& rows, std::uint64_t bytes_per_second,
         const Log& log);
  ~Source() override { stop(); }

  /// `request` is a ReadBackupRequest. Any thread.
  api::Cancel start(const api::Message& request, std::shared_ptr<api::ReplySink> sink);
  /// Ends all calls with ShuttingDown, and refuses new ones.
  void retire();
  /// Also waits for their threads.
  void stop();

  LastBackup& last_backup() { return last_backup_; }
  LogServer& log_server() { return log_server_; }

  void add_status(NodeStatus& status) const override {
    status.last_backup_time = last_backup_.time();
    status.archive_lag_seconds = last_backup_.archive_lag();
  }
  void before_step() override {}
  void after_step(Instant now) override;
  Instant wake_at() const override { return wake_at_; }
  bool is_drained() const override { return true; }

 private:
  struct Slot {
    /// The thread owns it.
    std::weak_ptr<Transfer> transfer;
    std::atomic<bool> is_busy = false;
    std::jthread thread;
  };

  void serve(Slot& slot, Transfer& transfer, api::ReplySink& sink);

  Host& host_;
  const RowStore& rows_;
  std::uint64_t bytes_per_second_;
  Log log_;
  LastBackup last_backup_;
  LogServer log_server_{host_, last_backup_};
  Instant wake_at_ = kNever;
  std::mutex mutex_;
  bool is_retired_ = false;
  std::array<Slot, 2> slots_;
};

}  // namespace pawl::real::backup
