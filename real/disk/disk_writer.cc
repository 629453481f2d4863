#include "real/disk/disk_writer.h"

#include <algorithm>
#include <utility>

#include "core/wire/members.h"
#include "real/base/clock.h"

namespace pawl::real {

DiskWriter::DiskWriter(LogStore& log, RowWriter& rows, Room& room, std::function<void(PersistSeq)> persisted,
                       std::function<void(Failure)> failed)
    : log_(log),
      rows_(rows),
      room_(room),
      persisted_(std::move(persisted)),
      failed_(std::move(failed)),
      thread_([this] { run(); }) {
  log_.when_full([this] { return wait_for_room(); });
}

DiskWriter::~DiskWriter() { stop(Phase::Stopped); }

void DiskWriter::add(DiskWrite write) {
  const std::lock_guard lock(mutex_);
  must_sync_ = must_sync_ || write.must_sync;
  waiting_.push_back(std::move(write));
}

bool DiskWriter::is_idle_and_quick() {
  const std::lock_guard lock(mutex_);
  return !is_writing_ && was_quick_;
}

void DiskWriter::write_here() {
  std::unique_lock lock(mutex_);
  if (is_writing_ || !must_sync_) return;
  write_waiting(lock);
  if (must_sync_ || phase_ != Phase::Running) changed_.notify_all();
}

void DiskWriter::drain() { stop(Phase::Draining); }

void DiskWriter::stop(Phase phase) {
  {
    const std::lock_guard lock(mutex_);
    phase_ = phase;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

/// Whether to try again.
bool DiskWriter::wait_for_room() {
  room_.found_none();
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, Room::kTryAgain, [&] { return phase_ != Phase::Running; });
  return phase_ == Phase::Running;
}

void DiskWriter::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [&] { return !is_writing_ && (phase_ != Phase::Running || must_sync_); });
    if (phase_ == Phase::Stopped || has_failed_ || waiting_.empty()) return;
    write_waiting(lock);
  }
}

void DiskWriter::write_waiting(std::unique_lock<std::mutex>& lock) {
  constexpr Duration kQuick = milliseconds(1);
  if (has_failed_) return;
  is_writing_ = true;
  must_sync_ = false;
  std::vector<DiskWrite> writes = std::exchange(waiting_, {});
  lock.unlock();
  const Instant began = read_monotonic();
  const bool is_written = write_all(std::move(writes));
  lock.lock();
  is_writing_ = false;
  was_quick_ = read_monotonic() - began < kQuick;
  has_failed_ = !is_written;
}

bool DiskWriter::write_all(std::vector<DiskWrite> writes) {
  // Rows go on in the order of their writes: those before a new state must not come behind it.
  for (auto begin = writes.begin(); begin != writes.end();) {
    const auto end = std::find_if(begin + 1, writes.end(),
                                  [](const DiskWrite& later) { return later.reset_to.has_value(); });
    if (begin->reset_to && !install(*begin)) return false;
    if (!write(std::span(begin, end))) return false;
    begin = end;
  }
  return true;
}

bool DiskWriter::write(std::span<DiskWrite> writes) {
  if (auto written = log_.write(writes); !written) {
    failed_(std::move(written.error()));
    return false;
  }
  persisted_(writes.back().seq);
  for (DiskWrite& write : writes) {
    if (write.state) keep(*std::move(write.state));
    if (write.rows) rows_.write(*std::move(write.rows), log_.log_bytes());
  }
  return true;
}

void DiskWriter::keep(node::StateWrite state) {
  rows_.perform([state = std::move(state)](RowStore& store) { return store.write(state); });
}

/// The state is durable before the log begins behind it: what a crash leaves between the two, the next start
/// finishes. Its term comes first, since no log is newer than the node's term.
bool DiskWriter::install(DiskWrite& write) {
  const raft::LogPosition last = *write.reset_to;
  const ClusterTime time = write.state->parts.back()->time;
  DiskWrite term;
  term.hard = std::exchange(write.hard, std::nullopt);
  if (auto written = log_.write(std::span(&term, 1)); !written) {
    failed_(std::move(written.error()));
    return false;
  }
  keep(*std::exchange(write.state, std::nullopt));
  return rows_.install(last, time, write.members ? wire::encode_members(*write.members) : std::string());
}

}  // namespace pawl::real
