#include "real/disk/store_options.h"

#include <fmt/format.h>
#include <rocksdb/env.h>
#include <rocksdb/file_checksum.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>

#include <bit>
#include <cstdarg>
#include <memory>
#include <utility>

#include "core/wire/crc32c.h"
#include "core/wire/fixed_width.h"

namespace pawl::real {
namespace {

class StopOnError : public rocksdb::EventListener {
 public:
  explicit StopOnError(std::function<void(Failure)> failed) : failed_(std::move(failed)) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* status) override {
    // Who writes rows hears of it, too, and waits for room.
    if (status->IsNoSpace()) return;
    failed_(Failure{kExitDisk,
                    fmt::format("background error in the checkpoint database: {}", status->ToString())});
  }

 private:
  std::function<void(Failure)> failed_;
};

/// What the database's own would give, under its name. Debian's does not use the processor's instruction, and
/// spends more on it than on all else that a merge does.
class Checksum : public rocksdb::FileChecksumGenerator {
 public:
  void Update(const char* bytes, std::size_t size) override { sum_ = wire::crc32c(sum_, {bytes, size}); }
  void Finalize() override {}
  std::string GetChecksum() const override { return as_in_manifest(sum_); }
  const char* Name() const override { return rocksdb::kStandardDbFileChecksumFuncName; }

 private:
  std::uint32_t sum_ = 0;
};

class Checksums : public rocksdb::FileChecksumGenFactory {
 public:
  std::unique_ptr<rocksdb::FileChecksumGenerator> CreateFileChecksumGenerator(
      const rocksdb::FileChecksumGenContext&) override {
    return std::make_unique<Checksum>();
  }
  const char* Name() const override { return "FileChecksumGenCrc32cFactory"; }
};

/// The database would keep a diary beside its files, and Debian's aborts when a write of it fails, as on a
/// full disk. Whatever goes wrong it also says to who called it, or to the listener above.
class Silence : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char*, std::va_list) override {}
};

}  // namespace

std::string as_in_manifest(std::uint32_t checksum) {
  std::string bytes;
  wire::append_little(bytes, std::byteswap(checksum), sizeof checksum);
  return bytes;
}

rocksdb::Options store_options(std::function<void(Failure)> background_failure) {
  rocksdb::Options options;

  options.paranoid_checks = true;
  // Of each file as a whole, so that bytes that no row needs are proved, too.
  options.file_checksum_gen_factory = std::make_shared<Checksums>();
  // After a failed sync nobody knows what is on the disk: the node stops, it does not resume.
  options.max_bgerror_resume_count = 0;
  options.listeners.push_back(std::make_shared<StopOnError>(std::move(background_failure)));

  // One thread writes; what serves many writers only costs.
  options.allow_concurrent_memtable_write = false;
  options.enable_write_thread_adaptive_yield = false;
  options.write_buffer_size = 64U << 20U;
  options.max_write_buffer_number = 4;
  options.max_background_jobs = 2;
  options.compression = rocksdb::kNoCompression;
  options.max_open_files = 256;
  // Each flush adds to it, and reads it to seal it.
  options.max_manifest_file_size = 256U << 10U;

  options.info_log = std::make_shared<Silence>();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;

  // After startup the database is read only for values that the node caches itself.
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true;
  // Pinned, so that a build with a newer RocksDB writes tables that a build with an older one can read.
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

}  // namespace pawl::real
