#pragma once
// A SQLite connection with cached statements, for one thread at a time. After an error all calls do nothing
// until reset(), so a caller checks status() once, at the end.

#include <sqlite3.h>

#include <initializer_list>
#include <map>
#include <variant>

#include "real/disk/backend/backend.h"

namespace pawl::real::sqlite {

class Connection {
 public:
  using Argument = std::variant<std::string_view, std::int64_t>;

  Connection(const std::string& path, OpenMode mode);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Starts a statement, and returns whether it has a row. `sql` must be a literal.
  bool run(const char* sql, std::initializer_list<Argument> arguments = {});
  bool next_row();
  std::string_view bytes(int column) const;
  std::int64_t number(int column) const { return sqlite3_column_int64(current_, column); }

  /// Moves the write-ahead log into the database file, as far as readers and free space allow.
  void checkpoint();
  void report_corruption(std::string_view what);
  const BackendResult<>& status() const { return status_; }
  /// Rolls back any transaction, and returns and clears the status.
  BackendResult<> reset();

 private:
  bool check(int code);

  std::string path_;
  sqlite3* database_ = nullptr;
  std::map<const char*, sqlite3_stmt*> statements_;
  sqlite3_stmt* current_ = nullptr;
  BackendResult<> status_;
};

}  // namespace pawl::real::sqlite
