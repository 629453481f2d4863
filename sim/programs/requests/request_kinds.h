#pragma once
// Which requests are of the same kind.

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "sim/programs/requests/exchange.h"

namespace pawl::sim::external {

/// The statement without its literals, parameters and comments. Lists of them have no length.
RequestKind kind_of_statement(std::string_view sql);
/// The method, and the path without its query and without the parts that hold digits.
RequestKind kind_of_http(std::string_view method, std::string_view target);
/// Each method is a kind of its own.
RequestKind kind_of_grpc(std::string_view path);
/// The command, and its first key up to the first colon. `words` is not empty.
RequestKind kind_of_command(std::span<const std::string> words);
/// Its first word if it is text. Otherwise its number, from 1.
RequestKind kind_of_turn(std::string_view bytes, std::size_t number);

/// What an error of PostgreSQL or MySQL says about its server.
CallResult result_of_sql_state(std::string_view state);

/// Keeps the kinds few where their names have IDs that look like words: after some, all further ones share a
/// name.
class KindNames {
 public:
  /// Returns the name of the kind. Each `route` has its own limits.
  std::string add(const std::string& route, const RequestKind& kind);
  /// The name that add() would return.
  std::string find(const std::string& route, const RequestKind& kind) const;

 private:
  using Key = std::pair<std::string, std::string>;

  /// By route and pattern, and by route and family.
  std::map<Key, std::set<std::string>> families_;
  std::map<Key, std::set<std::string>> names_;
};

}  // namespace pawl::sim::external
