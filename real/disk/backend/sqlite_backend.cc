// SQLite in WAL mode: a batch is a synced transaction, and a snapshot is a read transaction on a connection
// of its own. docs/internals/storage.md explains the three kinds of checksum.

#include <filesystem>
#include <mutex>

#include "core/wire/crc32c.h"
#include "real/disk/backend/buffered_batch.h"
#include "real/disk/backend/engines.h"
#include "real/disk/backend/sqlite_connection.h"
#include "real/disk/backend/sqlite_pages.h"
#include "real/disk/durable_file.h"

namespace pawl::real {
namespace {

class SqliteBackend final : public Backend {
 public:
  SqliteBackend(const std::string& file, OpenMode mode)
      : file_(file),
        reader_mode_(mode == OpenMode::Look ? mode : OpenMode::MustExist),
        pages_(file),
        writer_(file, mode) {}

  BackendResult<> start(OpenMode mode) {
    writer_.run("PRAGMA cache_size = -32768");  // KiB
    if (mode == OpenMode::Create) {
      writer_.run("BEGIN");
      writer_.run("CREATE TABLE entries (key BLOB PRIMARY KEY, checksum INTEGER, value BLOB)");
      writer_.run("CREATE TABLE total AS SELECT 0 AS checksum");
      writer_.run("COMMIT");
    } else if (auto verified = verify_rows(writer_); !verified) {
      return verified;
    }
    // A killed process may have left a transaction that is readable but not durable.
    if (mode != OpenMode::Look) writer_.checkpoint();
    return writer_.reset();
  }

  BackendResult<std::optional<std::string>> get(std::string_view key) const override {
    return Cursor(*this).get(key);
  }
  std::unique_ptr<Snapshot> snapshot(ReadAhead) const override { return std::make_unique<Cursor>(*this); }
  std::unique_ptr<Batch> batch(std::size_t) override {
    return std::make_unique<BufferedBatch>(std::bind_front(&SqliteBackend::apply, this));
  }
  BackendResult<> flush() override {
    writer_.checkpoint();
    return writer_.reset();
  }

  BackendResult<> verify(const Pace& pace) const override {
    if (!pages_.finds_suspect_page(pace)) return {};
    pages_.drop_cached_pages();
    sqlite::Connection uncached(file_, reader_mode_);
    return verify_rows(uncached);
  }

 private:
  static constexpr const char* kSeek = "SELECT key, value, checksum FROM entries WHERE key >= ? ORDER BY key";
  static constexpr std::size_t kIdleReadersMax = 8;

  class Cursor final : public Snapshot {
   public:
    explicit Cursor(const SqliteBackend& backend) : backend_(backend), reader_(backend.take_reader()) {
      begin_reading(*reader_);
    }
    ~Cursor() override { backend_.return_reader(std::move(reader_)); }

    void seek(std::string_view key) override {
      // `key` may point into the current row.
      is_valid_ = reader_->run(kSeek, {std::string(key)}) && verify_row(*reader_);
    }
    bool valid() const override { return is_valid_; }
    void next() override { is_valid_ = reader_->next_row() && verify_row(*reader_); }
    std::string_view key() const override { return reader_->bytes(0); }
    std::string_view value() const override { return reader_->bytes(1); }
    BackendResult<> status() const override { return reader_->status(); }

   private:
    const SqliteBackend& backend_;
    std::unique_ptr<sqlite::Connection> reader_;
    bool is_valid_ = false;
  };

  static std::int64_t checksum_of(std::string_view key, std::string_view value) {
    return wire::crc32c(wire::crc32c(static_cast<std::uint32_t>(key.size()), key), value);
  }

  /// Pins the snapshot, and returns the sum of its rows' checksums.
  static std::int64_t begin_reading(sqlite::Connection& reader) {
    reader.run("BEGIN");
    return reader.run("SELECT checksum FROM total") ? reader.number(0) : -1;
  }

  static bool verify_row(sqlite::Connection& reader) {
    if (checksum_of(reader.bytes(0), reader.bytes(1)) == reader.number(2)) return true;
    reader.report_corruption("row checksum mismatch");
    return false;
  }

  static BackendResult<> verify_rows(sqlite::Connection& reader) {
    const std::int64_t expected = begin_reading(reader);
    std::int64_t total = 0;
    for (bool found = reader.run(kSeek, {""}); found && verify_row(reader); found = reader.next_row())
      total += reader.number(2);
    if (total != expected) reader.report_corruption("rows are missing or out of date");
    // Also reads the pages that hold no rows.
    if (reader.run("PRAGMA quick_check(1)") && reader.bytes(0) != "ok")
      reader.report_corruption("the integrity check failed");
    return reader.reset();
  }

  BackendResult<> apply(std::span<BufferedBatch::Change> changes) {
    writer_.run("BEGIN IMMEDIATE");
    std::int64_t added = 0;
    for (const auto& [key, end, value] : changes) {
      if (!writer_.run("SELECT sum(checksum) FROM entries WHERE key >= ? AND key < ?", {key, end})) break;
      added -= writer_.number(0);
      if (value) {
        const std::int64_t checksum = checksum_of(key, *value);
        added += checksum;
        writer_.run(
            "INSERT INTO entries VALUES (?1, ?2, ?3) ON CONFLICT (key) DO UPDATE SET checksum = ?2, value = "
            "?3",
            {key, checksum, *value});
      } else {
        writer_.run("DELETE FROM entries WHERE key >= ? AND key < ?", {key, end});
      }
    }
    writer_.run("UPDATE total SET checksum = checksum + ?", {added});
    writer_.run("COMMIT");
    const BackendResult<> committed = writer_.reset();
    if (!committed && committed.error().kind != BackendError::Kind::NoSpace) return committed;
    // On a full disk, this frees the space that the failed transaction took.
    const BackendResult<> flushed = flush();
    // A committed batch stays in the WAL until a later flush finds space.
    return flushed || flushed.error().kind == BackendError::Kind::NoSpace ? committed : flushed;
  }

  std::unique_ptr<sqlite::Connection> take_reader() const {
    const std::lock_guard lock(mutex_);
    if (idle_readers_.empty()) return std::make_unique<sqlite::Connection>(file_, reader_mode_);
    auto reader = std::move(idle_readers_.back());
    idle_readers_.pop_back();
    return reader;
  }

  void return_reader(std::unique_ptr<sqlite::Connection> reader) const {
    if (!reader->reset()) return;
    const std::lock_guard lock(mutex_);
    if (idle_readers_.size() < kIdleReadersMax) idle_readers_.push_back(std::move(reader));
  }

  std::string file_;
  OpenMode reader_mode_;
  sqlite::PageScanner pages_;
  sqlite::Connection writer_;
  mutable std::mutex mutex_;
  mutable std::vector<std::unique_ptr<sqlite::Connection>> idle_readers_;
};

BackendResult<> as_io_result(const std::expected<void, Failure>& result) {
  if (result) return {};
  return std::unexpected(BackendError{BackendError::Kind::Io, result.error().what});
}

BackendResult<> prepare_sqlite_file(const std::string& directory, const std::string& file, OpenMode mode) {
  using enum BackendError::Kind;
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  if (mode == OpenMode::Create) {
    if (!error) return std::unexpected(BackendError{Other, file + " already exists"});
    std::filesystem::create_directory(directory, error);
    if (error) return std::unexpected(BackendError{Io, error.message()});
    // real/disk/folder_marks.h needs a file that is written only once.
    const auto written = write_durably(directory, directory + "/IDENTITY", "sqlite\n");
    return as_io_result(written ? write_durably(directory, file, "") : written);
  }
  if (error)
    return std::unexpected(BackendError{error == std::errc::no_such_file_or_directory ? Other : Io,
                                        file + ": " + error.message()});
  // SQLite would treat an empty file as a new database, and delete its write-ahead log.
  if (size < sqlite::kPageBytes) return std::unexpected(BackendError{Corrupt, file + " is truncated"});
  return {};
}

}  // namespace

OpenedBackend open_sqlite_backend(const std::string& path, OpenMode mode) {
  const std::string file = path + "/rows.sqlite";
  if (auto prepared = prepare_sqlite_file(path, file, mode); !prepared)
    return std::unexpected(prepared.error());
  auto backend = std::make_unique<SqliteBackend>(file, mode);
  auto started = backend->start(mode);
  // SQLite ignores errors when it syncs the name of its write-ahead log.
  if (started && mode != OpenMode::Look) started = as_io_result(sync_folder(path, kExitDisk));
  if (!started) return std::unexpected(started.error());
  return backend;
}

}  // namespace pawl::real
