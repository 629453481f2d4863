#include "real/base/log.h"

#include <fmt/chrono.h>
#include <unistd.h>

#include <ctime>

namespace pawl::real {
namespace {

std::string_view name_of(LogLevel level) {
  switch (level) {
    case LogLevel::Debug: return "debug";
    case LogLevel::Info: return "info ";
    case LogLevel::Warn: return "warn ";
    case LogLevel::Error: return "error";
  }
  return "?";
}

std::string time_text(std::int64_t microsecond) {
  constexpr std::int64_t kSecond = 1'000'000;
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:06}Z",
                     fmt::gmtime(static_cast<std::time_t>(microsecond / kSecond)), microsecond % kSecond);
}

}  // namespace

std::expected<LogLevel, std::string> parse_log_level(std::string_view text) {
  if (text == "debug") return LogLevel::Debug;
  if (text == "info") return LogLevel::Info;
  if (text == "warn") return LogLevel::Warn;
  if (text == "error") return LogLevel::Error;
  return std::unexpected(fmt::format("'{}' is no log level; write debug, info, warn or error", text));
}

void Log::write(LogLevel level, std::string_view text) const {
  if (!writes(level)) return;
  std::string line = fmt::format("{} {} node {}: ", time_text(clock().tick()), name_of(level), node_.value);
  for (const char c : text) line += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
  line += '\n';
  // A log that cannot be written must not stop the node.
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, line.data(), line.size());
}

}  // namespace pawl::real
