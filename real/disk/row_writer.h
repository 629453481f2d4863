#pragma once
// The thread that writes the checkpoint: rows are gathered as they come, and become durable when the log
// behind the last flush has grown so long that a start would feel it, when they are old, or when writes have
// stopped. Nobody waits for it, so it can wait for room.

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "core/node/effects.h"
#include "real/base/failure.h"
#include "real/disk/room.h"
#include "real/disk/row_store.h"

namespace pawl::real {

class RowWriter {
 public:
  /// `persisted` and `failed` are called on this thread; after `failed` nothing is written any more. The
  /// store belongs to this object until it is destroyed. Rows are flushed `age_max` after they came at the
  /// latest.
  RowWriter(RowStore& store, Room& room, std::function<void(node::RowsPersisted)> persisted,
            std::function<void(Failure)> failed, std::chrono::milliseconds age_max = std::chrono::minutes(4));
  /// Stops without writing what waits: the log has it.
  ~RowWriter();

  /// Queues rows whose log is durable. `log_bytes`: LogStore::log_bytes() at that moment.
  void write(node::RowsWrite rows, std::uint64_t log_bytes, GroupId group = kFirstGroup);

  using Task = std::function<std::expected<void, Failure>(RowStore&)>;
  /// Does something else with the rows, behind all that was queued before.
  void perform(Task task);
  /// Makes all that was queued before durable, and calls `done` on the thread of the rows.
  void flush(std::function<void()> done);
  /// As RowStore::install has it.
  struct Whole {
    GroupId group;
    raft::LogPosition last;
    ClusterTime time;
    std::string members;
  };
  /// The states that were written are whole: waits until each has taken the place of all rows of its group.
  /// False if the thread has ended.
  bool install(const std::vector<Whole>& states);

 private:
  struct Queued {
    node::RowsWrite rows;
    std::uint64_t log_bytes = 0;
    /// If there is one, it stands for itself.
    Task task;
    GroupId group{};
  };

  void run();
  void write_all();
  /// None: it is stopped. Empty: what waits for a flush is old.
  std::optional<std::vector<Queued>> take();
  std::expected<void, Failure> write(const std::vector<Queued>& queued);
  std::expected<void, Failure> insist(const std::function<std::expected<void, Failure>()>& attempt);
  bool wait_for_room();
  void tell_of_flush();

  RowStore& store_;
  Room& room_;
  std::function<void(node::RowsPersisted)> persisted_;
  std::function<void(Failure)> failed_;
  std::chrono::milliseconds age_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Queued> waiting_;
  /// Of their entries.
  std::uint64_t waiting_bytes_ = 0;
  /// Whether the thread will wake by itself for a flush; and whether it is needed before.
  bool has_deadline_ = false;
  bool is_called_ = false;
  bool is_stopped_ = false;
  bool has_ended_ = false;
  /// What came since the last flush.
  struct Unflushed {
    std::chrono::steady_clock::time_point due;
    std::uint64_t entry_bytes = 0;
    std::uint64_t log_bytes = 0;
    /// When the latest rows came.
    std::chrono::steady_clock::time_point latest{};

    std::chrono::steady_clock::time_point flush_at() const;
  };
  std::optional<Unflushed> unflushed_;
  /// Where the rows of the groups stand that have a part in it.
  std::map<GroupId, LogIndex> applied_;
  /// The log's bytes at the last flush; all that a start found count as written since.
  std::uint64_t flushed_log_bytes_ = 0;
  std::thread thread_;
};

}  // namespace pawl::real
