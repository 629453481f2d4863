#pragma once
// Runs one script. Each thread keeps a Lua state, but a script sees nothing of earlier runs.

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "real/redis/parser.h"
#include "real/redis/reply.h"
#include "real/scripts/budget.h"

namespace pawl::real::scripts {

struct Script {
  Bytes source{};
  std::vector<std::string> keys{};
  std::vector<std::string> arguments{};
  bool is_read_only = false;

  std::size_t size_bytes() const;
};

/// One RESP value. The detail of ScriptFailed is a Redis error, beginning with its code.
using Reply = std::expected<std::string, Error>;

inline std::unexpected<Error> script_failed(std::string_view text) {
  return std::unexpected(Error{ErrorCode::ScriptFailed, std::string(text.substr(0, kErrorBytesMax))});
}

/// Executes a redis.call() and returns its RESP2 reply.
using CommandHandler = std::function<std::string(const resp::Command&)>;

Reply interpret(const Script& script, resp::Protocol protocol, Budget& budget, const CommandHandler& handler);
std::expected<void, Error> check_syntax(std::string_view source, Budget& budget);

}  // namespace pawl::real::scripts
