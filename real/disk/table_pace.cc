#include "real/disk/table_pace.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/sst_file_manager.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <iterator>
#include <memory>
#include <mutex>
#include <thread>

#include "real/base/give_way.h"

namespace pawl::real {
namespace {

/// RocksDB's own limiter can block a flush indefinitely when a concurrent compaction ends (its issue
/// 11742, fixed in 8.5). Here each request only sleeps until its own time, so no thread has to wake another.
class TransferPace : public rocksdb::RateLimiter {
 public:
  explicit TransferPace(std::int64_t bytes_per_second) : RateLimiter(Mode::kAllIo), rate_(bytes_per_second) {}

  void SetBytesPerSecond(std::int64_t bytes_per_second) override { rate_ = bytes_per_second; }
  std::int64_t GetBytesPerSecond() const override { return rate_; }
  std::int64_t GetSingleBurstBytes() const override { return rate_ / (std::chrono::seconds(1) / kBurst); }
  std::int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority) const override { return bytes_; }
  std::int64_t GetTotalRequests(rocksdb::Env::IOPriority) const override { return requests_; }

  using RateLimiter::Request;
  /// A flush waits only behind other flushes, and a compaction behind both.
  void Request(std::int64_t bytes, rocksdb::Env::IOPriority priority) override {
    bytes_ += bytes;
    ++requests_;
    const std::chrono::microseconds cost(bytes * 1'000'000 / rate_);
    const Clock::time_point earliest = Clock::now() - kBurst;
    std::unique_lock lock(mutex_);
    Clock::time_point due = all_until_ = std::max(all_until_, earliest) + cost;
    if (priority != rocksdb::Env::IO_LOW) due = flushes_until_ = std::max(flushes_until_, earliest) + cost;
    lock.unlock();
    std::this_thread::sleep_until(due);
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kBurst{4};

  std::atomic<std::int64_t> rate_;
  std::atomic<std::int64_t> bytes_ = 0;
  std::atomic<std::int64_t> requests_ = 0;
  std::mutex mutex_;
  /// When the bytes that were granted so far are paid for.
  Clock::time_point all_until_;
  Clock::time_point flushes_until_;
};

class TablePace : public rocksdb::EventListener {
 public:
  explicit TablePace(const rocksdb::Options& options)
      : transfers_(options.rate_limiter), deletions_(options.sst_file_manager) {}

  /// Called on the thread that merges.
  void OnCompactionBegin(rocksdb::DB* database, const rocksdb::CompactionJobInfo&) override {
    give_way(Nice::Somewhat);
    follow(*database);
  }
  void OnFlushBegin(rocksdb::DB* database, const rocksdb::FlushJobInfo&) override {
    std::uint64_t unflushed_bytes = 0;
    database->GetIntProperty("rocksdb.cur-size-all-mem-tables", &unflushed_bytes);
    unflushed_bytes_ = static_cast<std::int64_t>(unflushed_bytes);
    follow(*database);
  }
  void OnFlushCompleted(rocksdb::DB* database, const rocksdb::FlushJobInfo&) override {
    unflushed_bytes_ = 0;
    follow(*database);
  }
  void OnCompactionCompleted(rocksdb::DB* database, const rocksdb::CompactionJobInfo&) override {
    follow(*database);
  }

 private:
  void follow(rocksdb::DB& database) const {
    rocksdb::ColumnFamilyMetaData files;
    database.GetColumnFamilyMetaData(&files);
    const rocksdb::LevelMetaData& flushed = files.levels.front();
    const std::int64_t rate = table_bytes_per_second({.unflushed_bytes = unflushed_bytes_,
                                                      .files = std::ssize(flushed.files),
                                                      .bytes = static_cast<std::int64_t>(flushed.size)});
    transfers_->SetBytesPerSecond(rate);
    // A merge reads half of it.
    deletions_->SetDeleteRateBytesPerSecond(rate / 2);
  }

  /// When the flush began that is under way.
  std::atomic<std::int64_t> unflushed_bytes_ = 0;
  std::shared_ptr<rocksdb::RateLimiter> transfers_;
  std::shared_ptr<rocksdb::SstFileManager> deletions_;
};

}  // namespace

void pace_tables(rocksdb::Options& options) {
  constexpr std::int64_t kTrickle = table_bytes_per_second({});
  constexpr std::uint64_t kWrittenAtOnce = 256U << 10U;
  constexpr std::uint64_t kDeletedAtOnce = 2U << 20U;
  // Beyond as much again as the rows take, files go at once.
  constexpr double kTrashRatioMax = 1;
  // By levels, every eight small files that touch all groups would have the whole next level written again.
  options.compaction_style = rocksdb::kCompactionStyleUniversal;
  options.compaction_options_universal.max_size_amplification_percent = 100;
  // A start reads all files, in whatever number they are; to put them together costs as much as to write
  // them.
  options.level0_file_num_compaction_trigger = 8;
  options.level0_slowdown_writes_trigger = kFlushedFilesMax;
  options.level0_stop_writes_trigger = 2 * kFlushedFilesMax;
  options.writable_file_max_buffer_size = kWrittenAtOnce;
  options.bytes_per_sync = kWrittenAtOnce;
  options.rate_limiter = std::make_shared<TransferPace>(kTrickle);
  options.sst_file_manager.reset(rocksdb::NewSstFileManager(options.env, nullptr, "", kTrickle / 2, true,
                                                            nullptr, kTrashRatioMax, kDeletedAtOnce));
  options.listeners.push_back(std::make_shared<TablePace>(options));
}

}  // namespace pawl::real
