#include "real/disk/row_writer.h"

#include <algorithm>
#include <future>
#include <memory>
#include <system_error>
#include <utility>

#include "real/base/give_way.h"

namespace pawl::real {
namespace {

/// A start applies the entries behind the last flush again: some 100,000 requests. Until then the log keeps
/// them in memory, where they take several times as much. Three times as many where the same rows change
/// again and again: then that halves what is written.
constexpr std::uint64_t kEntryBytesMax = 8U << 20U;
/// It reads the log's files; a request that came alone takes a block of its own there.
constexpr std::uint64_t kLogBytesMax = 16U << 20U;
/// After so long without writes, a flush lets the node free the entries and rows that it keeps.
constexpr std::chrono::seconds kIdleTime{2};
constexpr std::uint64_t kIdleEntryBytesMax = 1U << 20U;
/// Of entries. Many groups each bring a few rows at a time, and to wake for them costs more than they do.
constexpr std::uint64_t kWorthWakingBytes = 128U << 10U;
/// Values stay in memory until their rows are durable, so a longer backlog slows the journal, in proportion
/// to what each write adds. The pause is bounded, because the journal must continue while the checkpoint
/// waits for disk space.
constexpr std::uint64_t kBacklogBytesMax = 32U << 20U;
constexpr std::chrono::milliseconds kBacklogPausePerMib{100};
constexpr std::chrono::milliseconds kBacklogPauseMax{800};

/// On a thread of its own, for this one must be able to hurry again.
std::expected<void, Failure> flush_in_the_pauses(RowStore& store) {
  const auto flush = [&] {
    give_way(Nice::Very);
    return store.flush();
  };
  try {
    return std::async(std::launch::async, flush).get();
  } catch (const std::system_error& error) {
    if (error.code() != std::errc::resource_unavailable_try_again) throw;
    return store.flush();
  }
}

}  // namespace

std::chrono::steady_clock::time_point RowWriter::Unflushed::flush_at() const {
  return entry_bytes > kIdleEntryBytesMax ? std::min(due, latest + kIdleTime) : due;
}

RowWriter::RowWriter(RowStore& store, Room& room, std::function<void(node::RowsPersisted)> persisted,
                     std::function<void(Failure)> failed, std::chrono::milliseconds age_max)
    : store_(store),
      room_(room),
      persisted_(std::move(persisted)),
      failed_(std::move(failed)),
      age_max_(age_max),
      thread_([this] { run(); }) {}

RowWriter::~RowWriter() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void RowWriter::write(node::RowsWrite rows, std::uint64_t log_bytes, GroupId group) {
  std::uint64_t values = 0;
  for (const store::VersionChanges& it : rows.changes.versions())
    for (const auto& added : it.added) values += added.version->stored_size();
  rows.entry_bytes = std::max(rows.entry_bytes, values);
  {
    std::unique_lock lock(mutex_);
    // The rows of one journal write have the same `log_bytes`, and pause only once.
    if (waiting_bytes_ >= kBacklogBytesMax && waiting_.back().log_bytes != log_bytes) {
      std::uint64_t added = 0;
      for (auto it = waiting_.rbegin(); it != waiting_.rend() && it->log_bytes == waiting_.back().log_bytes;
           ++it)
        added += it->rows.entry_bytes;
      const auto pause = kBacklogPausePerMib * static_cast<std::int64_t>(1 + (added >> 20U));
      changed_.wait_for(lock, std::min(pause, kBacklogPauseMax),
                        [&] { return waiting_bytes_ < kBacklogBytesMax; });
    }
    waiting_bytes_ += rows.entry_bytes;
    waiting_.push_back({std::move(rows), log_bytes, nullptr, group});
    is_called_ = is_called_ || !has_deadline_ || waiting_bytes_ >= kWorthWakingBytes;
    if (!is_called_) return;
  }
  changed_.notify_all();
}

void RowWriter::perform(Task task) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back({{}, 0, std::move(task)});
    is_called_ = true;
  }
  changed_.notify_all();
}

void RowWriter::flush(std::function<void()> done) {
  perform([this, done = std::move(done)](RowStore& store) -> std::expected<void, Failure> {
    if (auto flushed = store.flush(); !flushed) return flushed;
    tell_of_flush();
    done();
    return {};
  });
}

bool RowWriter::install(const std::vector<Whole>& states) {
  const auto is_done = std::make_shared<bool>(false);
  // Step by step, because each is tried again where it finds no room.
  for (const Whole& state : states) {
    perform([this, state](RowStore& store) {
      applied_[state.group] = state.last.index;
      return store.install(state.last, state.time, state.members, state.group);
    });
  }
  flush([this, is_done] {
    {
      const std::lock_guard lock(mutex_);
      *is_done = true;
    }
    changed_.notify_all();
  });
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return *is_done || has_ended_; });
  return *is_done;
}

std::optional<std::vector<RowWriter::Queued>> RowWriter::take() {
  std::unique_lock lock(mutex_);
  has_deadline_ = unflushed_.has_value();
  if (unflushed_) {
    changed_.wait_until(lock, unflushed_->flush_at(), [&] { return is_stopped_ || is_called_; });
  } else {
    changed_.wait(lock, [&] { return is_stopped_ || !waiting_.empty(); });
  }
  if (is_stopped_) return std::nullopt;
  is_called_ = false;
  if (std::exchange(waiting_bytes_, 0) >= kBacklogBytesMax) changed_.notify_all();
  return std::exchange(waiting_, {});
}

void RowWriter::run() {
  write_all();
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  changed_.notify_all();
}

void RowWriter::write_all() {
  while (const auto queued = take()) {
    if (auto written = write(*queued); !written) {
      // Without room it gives up only when it is told to stop: the log has it all.
      if (!written.error().lacks_room) failed_(std::move(written.error()));
      return;
    }
  }
}

std::expected<void, Failure> RowWriter::insist(const std::function<std::expected<void, Failure>()>& attempt) {
  auto done = attempt();
  while (!done && done.error().lacks_room && wait_for_room()) done = attempt();
  return done;
}

/// Whether to try again.
bool RowWriter::wait_for_room() {
  room_.found_none();
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, Room::kTryAgain, [&] { return is_stopped_; });
}

std::expected<void, Failure> RowWriter::write(const std::vector<Queued>& queued) {
  const auto now = std::chrono::steady_clock::now();
  for (const Queued& each : queued) {
    if (each.task) {
      if (auto done = insist([&] { return each.task(store_); }); !done) return done;
      continue;
    }
    store_.add(each.rows, each.group);
    if (!unflushed_) unflushed_ = Unflushed{.due = now + age_max_};
    applied_[each.group] = each.rows.applied;
    unflushed_->entry_bytes += each.rows.entry_bytes;
    unflushed_->log_bytes = each.log_bytes;
    unflushed_->latest = now;
  }
  if (!unflushed_) return {};
  const auto due = unflushed_->flush_at();
  const std::uint64_t entry_bytes = unflushed_->entry_bytes;
  const std::uint64_t log_bytes = unflushed_->log_bytes;
  const std::uint64_t entry_bytes_max = kEntryBytesMax * (store_.does_gathering_pay() ? 3 : 1);
  if (entry_bytes < entry_bytes_max && log_bytes < flushed_log_bytes_ + kLogBytesMax && now < due) return {};
  // What comes meanwhile is gathered, so lateness costs no work; and after one that was late the next
  // hurries.
  const bool has_time = store_.does_gathering_pay() && entry_bytes < entry_bytes_max + kEntryBytesMax;
  const auto flush = [&] { return has_time ? flush_in_the_pauses(store_) : store_.flush(); };
  if (auto flushed = insist(flush); !flushed) return flushed;
  flushed_log_bytes_ = log_bytes;
  tell_of_flush();
  return {};
}

void RowWriter::tell_of_flush() {
  unflushed_.reset();
  for (const auto& [group, applied] : std::exchange(applied_, {})) persisted_({applied, group});
}

}  // namespace pawl::real
