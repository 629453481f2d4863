#include "real/disk/merge_pace.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/sst_file_manager.h>

#include <iterator>
#include <memory>

#include "real/base/give_way.h"

namespace pawl::real {
namespace {

class MergePace : public rocksdb::EventListener {
 public:
  explicit MergePace(const rocksdb::Options& options)
      : reads_(options.rate_limiter), deletions_(options.sst_file_manager) {}

  /// Called on the thread that merges.
  void OnCompactionBegin(rocksdb::DB* database, const rocksdb::CompactionJobInfo&) override {
    give_way(Nice::Somewhat);
    follow(*database);
  }
  void OnFlushCompleted(rocksdb::DB* database, const rocksdb::FlushJobInfo&) override { follow(*database); }

 private:
  void follow(rocksdb::DB& database) const {
    rocksdb::ColumnFamilyMetaData files;
    database.GetColumnFamilyMetaData(&files);
    const rocksdb::LevelMetaData& flushed = files.levels.front();
    const std::int64_t rate =
        merge_bytes_per_second(std::ssize(flushed.files), static_cast<std::int64_t>(flushed.size));
    reads_->SetBytesPerSecond(rate);
    deletions_->SetDeleteRateBytesPerSecond(2 * rate);
  }

  std::shared_ptr<rocksdb::RateLimiter> reads_;
  std::shared_ptr<rocksdb::SstFileManager> deletions_;
};

}  // namespace

void pace_merges(rocksdb::Options& options) {
  constexpr std::int64_t kTrickle = merge_bytes_per_second(0, 0);
  constexpr std::int64_t kRefillMicros = 4000;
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
  // Else it would be the trickle.
  options.delayed_write_rate = 64U << 20U;
  // Only merges ask it for their reads; a flush, for which a log or a member may wait, only writes.
  options.rate_limiter.reset(
      rocksdb::NewGenericRateLimiter(kTrickle, kRefillMicros, 10, rocksdb::RateLimiter::Mode::kReadsOnly));
  options.sst_file_manager.reset(rocksdb::NewSstFileManager(options.env, nullptr, "", 2 * kTrickle, true,
                                                            nullptr, kTrashRatioMax, kDeletedAtOnce));
  options.listeners.push_back(std::make_shared<MergePace>(options));
}

}  // namespace pawl::real
