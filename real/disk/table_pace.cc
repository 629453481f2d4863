#include "real/disk/table_pace.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/sst_file_manager.h>

#include <atomic>
#include <iterator>
#include <memory>

#include "real/base/give_way.h"

namespace pawl::real {
namespace {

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
  constexpr std::int64_t kRefillMicros = 4000;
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
  options.rate_limiter.reset(
      rocksdb::NewGenericRateLimiter(kTrickle, kRefillMicros, 10, rocksdb::RateLimiter::Mode::kAllIo));
  options.sst_file_manager.reset(rocksdb::NewSstFileManager(options.env, nullptr, "", kTrickle / 2, true,
                                                            nullptr, kTrashRatioMax, kDeletedAtOnce));
  options.listeners.push_back(std::make_shared<TablePace>(options));
}

}  // namespace pawl::real
