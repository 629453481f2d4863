#include "real/disk/backend/sqlite_connection.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "real/disk/backend/sqlite_pages.h"

namespace pawl::real::sqlite {
namespace {

constexpr int kBusyTimeoutMs = 10'000;
/// Long enough for point reads to finish.
constexpr int kCheckpointWaitMs = 10;

std::string uri_of(const std::string& path, OpenMode mode) {
  std::string uri = "file:";
  for (const char byte : path) uri += fmt::format("%{:02x}", static_cast<unsigned char>(byte));
  if (mode != OpenMode::Look) return uri;
  // Even a read-only connection would create a missing write-ahead log.
  std::error_code error;
  return std::filesystem::exists(path + "-wal", error) || error ? uri : uri + "?immutable=1";
}

BackendError::Kind error_kind(int code, int system_error) {
  using enum BackendError::Kind;
  if (code == SQLITE_IOERR_DATA) return Corrupt;
  if (code == SQLITE_IOERR_WRITE && system_error == EDQUOT) return NoSpace;
  switch (code & 0xff) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB: return Corrupt;
    case SQLITE_FULL: return NoSpace;
    case SQLITE_ERROR: return Other;
    default: return Io;
  }
}

}  // namespace

Connection::Connection(const std::string& path, OpenMode mode) : path_(path) {
  const int flags = SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX |
                    (mode == OpenMode::Look ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE);
  if (!check(sqlite3_open_v2(uri_of(path, mode).c_str(), &database_, flags, checksum_vfs(mode)))) return;
  sqlite3_extended_result_codes(database_, 1);
  sqlite3_busy_timeout(database_, kBusyTimeoutMs);
  // A database that fails verification must stay as it is.
  check(sqlite3_db_config(database_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr));
  // Automatic checkpoints ignore I/O errors.
  sqlite3_wal_autocheckpoint(database_, 0);
  // Keeps the index of the write-ahead log in memory.
  if (mode == OpenMode::Look) run("PRAGMA locking_mode = EXCLUSIVE");
  const auto execute = [&](const std::string& sql) {
    sqlite3_reset(current_);
    if (status_) check(sqlite3_exec(database_, sql.c_str(), nullptr, nullptr, nullptr));
  };
  if (mode == OpenMode::Create) {
    execute(fmt::format("PRAGMA page_size = {}", kPageBytes));
    int reserved = kReservedBytes;
    check(sqlite3_file_control(database_, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved));
    execute("PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = WAL");
  }
  // Mapped pages would bypass the checksums.
  execute(
      "PRAGMA mmap_size = 0; PRAGMA synchronous = FULL; PRAGMA secure_delete = OFF; PRAGMA temp_store = "
      "MEMORY");
}

Connection::~Connection() {
  for (const auto& [sql, statement] : statements_) sqlite3_finalize(statement);
  sqlite3_close(database_);
}

bool Connection::run(const char* sql, std::initializer_list<Argument> arguments) {
  if (!status_) return false;
  sqlite3_stmt*& statement = statements_[sql];
  sqlite3_reset(current_);
  if (statement == nullptr && !check(sqlite3_prepare_v2(database_, sql, -1, &statement, nullptr)))
    return false;
  current_ = statement;
  int index = 0;
  for (const Argument& argument : arguments) {
    if (const auto* blob = std::get_if<std::string_view>(&argument)) {
      // A null pointer would bind NULL.
      check(sqlite3_bind_blob64(current_, ++index, blob->empty() ? "" : blob->data(), blob->size(),
                                SQLITE_TRANSIENT));
    } else {
      check(sqlite3_bind_int64(current_, ++index, std::get<std::int64_t>(argument)));
    }
  }
  return next_row();
}

bool Connection::next_row() {
  if (!status_) return false;
  const int code = sqlite3_step(current_);
  if (code != SQLITE_ROW && code != SQLITE_DONE) check(code);
  return code == SQLITE_ROW;
}

std::string_view Connection::bytes(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(current_, column));
  return {data, static_cast<std::size_t>(sqlite3_column_bytes(current_, column))};
}

void Connection::checkpoint() {
  if (!status_) return;
  sqlite3_reset(current_);
  sqlite3_busy_timeout(database_, kCheckpointWaitMs);
  const int code = sqlite3_wal_checkpoint_v2(database_, "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
  if ((code & 0xff) != SQLITE_BUSY && !check(code) && status_.error().kind == BackendError::Kind::NoSpace)
    status_ = {};
  sqlite3_busy_timeout(database_, kBusyTimeoutMs);
}

void Connection::report_corruption(std::string_view what) {
  if (status_)
    status_ = std::unexpected(BackendError{BackendError::Kind::Corrupt, fmt::format("{}: {}", path_, what)});
}

BackendResult<> Connection::reset() {
  BackendResult<> result = std::exchange(status_, {});
  sqlite3_reset(current_);
  if (database_ != nullptr && sqlite3_get_autocommit(database_) == 0) run("ROLLBACK");
  return result;
}

bool Connection::check(int code) {
  if (code == SQLITE_OK || !status_) return status_.has_value();
  const int system_error = sqlite3_system_errno(database_);
  BackendError error{
      error_kind(code, system_error),
      fmt::format("{}: {}", path_,
                  code == SQLITE_IOERR_DATA ? "page checksum mismatch" : sqlite3_errmsg(database_))};
  if (error.kind == BackendError::Kind::Io && system_error != 0)
    error.text += fmt::format(" ({})", std::strerror(system_error));
  status_ = std::unexpected(std::move(error));
  return false;
}

}  // namespace pawl::real::sqlite
