#include "real/disk/disk_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "core/base/overloaded.h"
#include "core/wire/members.h"
#include "real/base/clock.h"

namespace pawl::real {
namespace {

/// Rows go on in the order of their writes: those of a group before its new state must not come behind it. So
/// many can have all their states installed first.
std::size_t count_until_second_state(std::span<const DiskWrite> writes) {
  for (auto it = writes.begin(); it != writes.end(); ++it)
    if (it->reset_to && std::ranges::find(writes.begin(), it, it->group, &DiskWrite::group) != it)
      return static_cast<std::size_t>(it - writes.begin());
  return writes.size();
}

/// Such a write does not wait for the next sync, which may never come, because it frees disk space.
bool deletes_keys(const DiskWrite& write) {
  bool deletes = false;
  const auto note = [&](const machine::RowChange& it) {
    deletes = deletes || (!it.row && std::holds_alternative<machine::StoreRowKey>(it.key));
  };
  const auto note_versions = [&](const store::VersionChanges& it) {
    deletes = deletes || !it.removed.empty();
  };
  if (write.rows) write.rows->changes.for_each(Overloaded{note, note_versions, [](const auto&) {}});
  return deletes;
}

}  // namespace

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

void DiskWriter::add(std::span<DiskWrite> writes) {
  const std::lock_guard lock(mutex_);
  for (DiskWrite& write : writes) {
    must_sync_ = must_sync_ || write.must_sync;
    waiting_.push_back(std::move(write));
  }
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
    const bool is_called = changed_.wait_for(lock, std::chrono::seconds(1), [&] {
      return !is_writing_ && (phase_ != Phase::Running || must_sync_);
    });
    if (!is_called && (is_writing_ || has_failed_ || std::ranges::none_of(waiting_, deletes_keys))) continue;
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
  for (std::span<DiskWrite> rest = writes; !rest.empty();) {
    const std::span<DiskWrite> run = rest.first(count_until_second_state(rest));
    rest = rest.subspan(run.size());
    // A step may have left something for the next run.
    const PersistSeq whole = rest.empty() ? run.back().seq : rest.front().seq.previous();
    if (!install(run) || !write(run, whole)) return false;
  }
  return true;
}

bool DiskWriter::write(std::span<DiskWrite> writes, PersistSeq whole) {
  if (auto written = log_.write(writes); !written) {
    failed_(std::move(written.error()));
    return false;
  }
  persisted_(whole);
  for (DiskWrite& write : writes) {
    if (write.state) keep(*std::move(write.state), write.group);
    if (write.rows) rows_.write(*std::move(write.rows), log_.log_bytes(), write.group);
  }
  return true;
}

void DiskWriter::keep(node::StateWrite state, GroupId group) {
  rows_.perform([state = std::move(state), group](RowStore& store) { return store.write(state, group); });
}

/// A state is durable before the log begins behind it: what a crash leaves between the two, the next start
/// finishes. Its term comes first, since no log is newer than the node's term.
bool DiskWriter::install(std::span<DiskWrite> writes) {
  std::vector<DiskWrite> terms;
  std::vector<RowWriter::Whole> states;
  for (DiskWrite& write : writes) {
    if (!write.reset_to) continue;
    DiskWrite& term = terms.emplace_back();
    term.hard = std::exchange(write.hard, std::nullopt);
    term.group = write.group;
    states.push_back({.group = write.group,
                      .last = *write.reset_to,
                      .time = write.state->parts.back()->time,
                      .members = write.members ? wire::encode_members(*write.members) : std::string()});
  }
  if (states.empty()) return true;
  if (auto written = log_.write(terms); !written) {
    failed_(std::move(written.error()));
    return false;
  }
  for (DiskWrite& write : writes)
    if (write.reset_to) keep(*std::exchange(write.state, std::nullopt), write.group);
  return rows_.install(states);
}

}  // namespace pawl::real
