// RocksDB without its write-ahead log: batches become durable when the memtable is flushed.

#include <rocksdb/write_batch.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <thread>

#include "real/disk/backend/engines.h"
#include "real/disk/manifest_seal.h"
#include "real/disk/open_database.h"
#include "real/disk/page_cache.h"
#include "real/disk/store_options.h"
#include "real/disk/table_check.h"
#include "real/disk/table_pace.h"

namespace pawl::real {
namespace {

BackendResult<> result_of(const rocksdb::Status& status) {
  using enum BackendError::Kind;
  if (status.ok()) return {};
  const auto kind = status.IsCorruption()                            ? Corrupt
                    : status.IsNoSpace()                             ? NoSpace
                    : status.IsIOError() && !status.IsPathNotFound() ? Io
                                                                     : Other;
  return std::unexpected(BackendError{kind, status.ToString()});
}

/// RocksDB creates a write-ahead log at each start, and keeps the empty ones until the next flush.
void drop_empty_logs(const std::string& path) {
  // Opening the database reports any error.
  std::error_code ignored;
  std::filesystem::directory_iterator file(path, ignored);
  for (; file != std::filesystem::directory_iterator(); file.increment(ignored)) {
    if (file->path().extension() == ".log" && file->file_size(ignored) == 0)
      std::filesystem::remove(file->path(), ignored);
  }
}

std::expected<std::unique_ptr<rocksdb::DB>, rocksdb::Status> open_verified(const rocksdb::Options& options,
                                                                           const std::string& path,
                                                                           OpenMode mode) {
  if (mode != OpenMode::Create) {
    for (const auto check : {check_seal, check_tables})
      if (rocksdb::Status status = check(path); !status.ok()) return std::unexpected(status);
  }
  if (mode == OpenMode::MustExist) drop_empty_logs(path);
  if (mode == OpenMode::Look) return open_rocksdb(options, path, DatabaseAccess::ReadOnly);
  auto database = open_rocksdb(options, path, DatabaseAccess::ReadWrite);
  if (!database) return database;
  // Opening starts a new manifest.
  if (rocksdb::Status status = seal_manifest(**database); !status.ok()) return std::unexpected(status);
  return database;
}

/// Once RocksDB 7 has recovered from a full disk, Flush() reports success without waiting for the table.
rocksdb::Status flush_and_wait(rocksdb::DB& database) {
  while (true) {
    if (rocksdb::Status status = database.Flush(rocksdb::FlushOptions()); !status.ok()) return status;
    std::uint64_t unflushed = 0;
    if (!database.GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &unflushed))
      return rocksdb::Status::NotSupported("the number of unflushed memtables is unknown");
    if (unflushed == 0) return rocksdb::Status::OK();
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

class RocksDbBackend final : public Backend {
 public:
  explicit RocksDbBackend(std::unique_ptr<rocksdb::DB> database) : database_(std::move(database)) {}

  BackendResult<std::optional<std::string>> get(std::string_view key) const override {
    std::string value;
    const rocksdb::Status status = database_->Get(read_options(), key, &value);
    if (status.IsNotFound()) return std::nullopt;
    if (!status.ok()) return std::unexpected(result_of(status).error());
    return value;
  }

  std::unique_ptr<Snapshot> snapshot(ReadAhead read_ahead) const override {
    rocksdb::ReadOptions options = read_options();
    // Small enough to still be in the CPU cache when it is decoded.
    if (read_ahead == ReadAhead::Bulk) options.readahead_size = 128U << 10U;
    return std::make_unique<Cursor>(database_->NewIterator(options));
  }

  std::unique_ptr<Batch> batch(std::size_t expected_bytes) override {
    return std::make_unique<Changes>(*this, expected_bytes);
  }

  BackendResult<> flush() override {
    return modify([&] {
      const rocksdb::Status status = flush_and_wait(*database_);
      return status.ok() ? seal_manifest(*database_) : status;
    });
  }

  void start_background_work() override {
    database_->EnableAutoCompaction({database_->DefaultColumnFamily()}).PermitUncheckedError();
  }

  BackendResult<> compact(const std::stop_token& stop) const override {
    std::atomic<bool> is_canceled = false;
    const std::stop_callback cancel(stop, [&] { is_canceled = true; });
    rocksdb::CompactRangeOptions options;
    options.exclusive_manual_compaction = false;
    options.canceled = &is_canceled;
    return result_of(database_->CompactRange(options, nullptr, nullptr));
  }

  std::vector<Table> tables() const override {
    std::vector<rocksdb::LiveFileMetaData> files;
    database_->GetLiveFilesMetaData(&files);
    std::vector<Table> tables;
    for (const rocksdb::LiveFileMetaData& file : files)
      tables.push_back({file.db_path + file.name, file.file_checksum});
    return tables;
  }

  BackendResult<> verify(const Pace&) const override {
    const std::string& path = database_->GetName();
    forget_cached(path, "MANIFEST");
    forget_cached(path, "CURRENT");
    if (auto sealed = result_of(check_seal(path)); !sealed) return sealed;
    // This call reads the whole manifest and nothing else.
    std::vector<std::string> families;
    return result_of(rocksdb::DB::ListColumnFamilies(store_options({}), path, &families));
  }

 private:
  class Cursor final : public Snapshot {
   public:
    explicit Cursor(rocksdb::Iterator* rows) : rows_(rows) {}
    void seek(std::string_view key) override { rows_->Seek(key); }
    bool valid() const override { return rows_->Valid(); }
    void next() override { rows_->Next(); }
    std::string_view key() const override { return rows_->key().ToStringView(); }
    std::string_view value() const override { return rows_->value().ToStringView(); }
    BackendResult<> status() const override { return result_of(rows_->status()); }

   private:
    std::unique_ptr<rocksdb::Iterator> rows_;
  };

  /// A batch without a size limit accepts every operation.
  class Changes final : public Batch {
   public:
    Changes(RocksDbBackend& backend, std::size_t bytes) : backend_(backend), batch_(bytes) {}
    void put(std::string_view key, std::string_view value) override {
      batch_.Put(key, value).PermitUncheckedError();
    }
    void erase(std::string_view key) override { batch_.Delete(key).PermitUncheckedError(); }
    void erase_range(std::string_view begin, std::string_view end) override {
      batch_.DeleteRange(begin, end).PermitUncheckedError();
    }
    BackendResult<> commit() override {
      rocksdb::WriteOptions options;
      options.disableWAL = true;
      return backend_.modify([&] { return backend_.database_->Write(options, &batch_); });
    }

   private:
    RocksDbBackend& backend_;
    rocksdb::WriteBatch batch_;
  };

  static rocksdb::ReadOptions read_options() {
    rocksdb::ReadOptions options;
    options.verify_checksums = true;
    return options;
  }

  /// After running out of space, RocksDB refuses writes until it is resumed.
  BackendResult<> modify(const std::function<rocksdb::Status()>& action) {
    // If this fails, so does the action.
    if (is_out_of_space_) database_->Resume().PermitUncheckedError();
    const rocksdb::Status status = action();
    is_out_of_space_ = status.IsNoSpace();
    return result_of(status);
  }

  std::unique_ptr<rocksdb::DB> database_;
  bool is_out_of_space_ = false;
};

}  // namespace

OpenedBackend open_rocksdb_backend(const std::string& path, OpenMode mode,
                                   std::function<void(Failure)> background_failure) {
  rocksdb::Options options = store_options(std::move(background_failure));
  options.create_if_missing = mode == OpenMode::Create;
  options.error_if_exists = mode == OpenMode::Create;
  // Until start_background_work().
  options.disable_auto_compactions = mode == OpenMode::MustExist;
  if (mode != OpenMode::Look) pace_tables(options);
  auto database = open_verified(options, path, mode);
  if (!database) return std::unexpected(result_of(database.error()).error());
  return std::make_unique<RocksDbBackend>(*std::move(database));
}

}  // namespace pawl::real
