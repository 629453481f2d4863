#pragma once
// A Lua script and its result.

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace pawl {

struct Script {
  std::string source;
  std::vector<std::string> keys{};
  std::vector<std::string> args{};
  /// The keys that its commands use: those of a named space, and the ephemeral ones.
  std::string space{};
  bool ephemeral = false;
};

struct ScriptValue {
  /// {ok = ...}
  struct Status {
    std::string text;
  };
  /// {err = ...}
  struct Failure {
    std::string text;
  };
  using List = std::vector<ScriptValue>;

  /// std::monostate is nil.
  std::variant<std::monostate, std::int64_t, std::string, List, Status, Failure, bool, double> value;
};

}  // namespace pawl
