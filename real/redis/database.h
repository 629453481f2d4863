#pragma once
// The numbered databases of the Redis protocol. Database 0 is the default space with its sequences; each of
// the others is a named space of plain keys. Pure.

#include <compare>
#include <expected>
#include <string>
#include <string_view>

namespace pawl::real::resp {

struct KeyCommand;

inline constexpr int kDatabaseCount = 16;

struct Database {
  /// Below kDatabaseCount.
  int index = 0;

  bool is_default() const { return index == 0; }
  /// Empty for database 0.
  std::string space() const { return is_default() ? "" : "pawl.redis." + std::to_string(index); }
  auto operator<=>(const Database&) const = default;
};

/// Reads the argument of SELECT. The error is the text of an error reply.
std::expected<Database, std::string> read_database(std::string_view word);

/// Turns a command of database 0, whose steps are all on keys, into the same command in `database`.
KeyCommand in_database(KeyCommand command, Database database);

}  // namespace pawl::real::resp
