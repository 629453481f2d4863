#pragma once
// The disk thread: takes all writes that wait, makes one batch of them, says how far it came. Group commit
// comes from this: while one batch is being written, the next gathers. Rows go on to their own thread. A
// batch that finds no room waits for it: to the node that is a disk that hangs.

#include <condition_variable>
#include <functional>
#include <mutex>
#include <span>
#include <thread>
#include <vector>

#include "core/base/ids.h"
#include "real/base/failure.h"
#include "real/disk/disk_write.h"
#include "real/disk/log_store.h"
#include "real/disk/room.h"
#include "real/disk/row_writer.h"

namespace pawl::real {

class DiskWriter {
 public:
  /// `persisted` and `failed` are called on the thread that writes. After `failed` nothing is written any
  /// more. The log belongs to this object until it is destroyed.
  DiskWriter(LogStore& log, RowWriter& rows, Room& room, std::function<void(PersistSeq)> persisted,
             std::function<void(Failure)> failed);
  /// Stops without writing what waits.
  ~DiskWriter();

  /// Queues the writes of one step, in the order of `seq`. A write for which nobody waits rides with the next
  /// one that must be synced; one that must is followed by wake() or write_here().
  void add(std::span<DiskWrite> writes);
  /// The disk thread writes what waits.
  void wake() { changed_.notify_all(); }
  /// Whether nothing is being written, and the last write took no longer than some wake-ups of a thread do.
  bool is_idle_and_quick();
  /// The calling thread writes what waits, unless the disk thread has taken it.
  void write_here();

  /// Writes everything that waits, synced, and ends the thread.
  void drain();

 private:
  enum class Phase : std::uint8_t { Running, Draining, Stopped };

  void run();
  void write_waiting(std::unique_lock<std::mutex>& lock);
  bool write_all(std::vector<DiskWrite> writes);
  bool wait_for_room();
  bool write(std::span<DiskWrite> writes, PersistSeq whole);
  void keep(node::StateWrite state, GroupId group);
  bool install(std::span<DiskWrite> writes);
  void stop(Phase phase);

  LogStore& log_;
  RowWriter& rows_;
  Room& room_;
  std::function<void(PersistSeq)> persisted_;
  std::function<void(Failure)> failed_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<DiskWrite> waiting_;
  bool must_sync_ = false;
  /// The log belongs to who has set it.
  bool is_writing_ = false;
  bool was_quick_ = true;
  bool has_failed_ = false;
  Phase phase_ = Phase::Running;
  std::thread thread_;
};

}  // namespace pawl::real
