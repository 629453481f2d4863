#include "real/cli/lock_command.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "core/base/limits.h"
#include "real/cli/command.h"

namespace pawl::real::cli {

namespace {

static_assert(kLeaseMax == seconds(24 * 3600));

std::expected<Duration, std::string> read_time(std::string_view what, const std::string& text) {
  const std::optional<Duration> duration = parse_duration(text);
  if (duration && *duration <= kLeaseMax) return milliseconds(whole_milliseconds(*duration));
  if (!duration && parse_duration(text + "s") && absl::ascii_isdigit(static_cast<unsigned char>(text.back())))
    return std::unexpected(fmt::format(
        "{0} is '{1}', which has no unit: write {1}s for seconds or {1}ms for milliseconds", what, text));
  return std::unexpected(
      fmt::format("{} is '{}': expected a duration of at most 24h, as in 500ms, 30s or 5m", what, text));
}

std::expected<std::uint64_t, std::string> read_token(std::string_view what, const std::string& text) {
  const auto number = parse_number(what, text);
  if (number && *number > 0) return static_cast<std::uint64_t>(*number);
  return std::unexpected(fmt::format("{} is '{}': expected a positive integer", what, text));
}

}  // namespace

std::expected<LockCommand, std::string> read_lock_words(std::span<const std::string> words,
                                                        const std::optional<std::string>& wait,
                                                        const std::optional<std::string>& slots,
                                                        const std::optional<std::string>& token) {
  LockCommand command;
  if (!words.empty()) {
    const auto lease = read_time("the lease", words.front());
    if (!lease) return std::unexpected(lease.error());
    command.lease = *lease;
  }
  if (wait) {
    const auto time = read_time("--wait", *wait);
    if (!time) return std::unexpected(time.error());
    command.wait = *time;
  }
  if (slots) {
    const auto number = parse_number("--slots", *slots);
    if (!number) return std::unexpected(number.error());
    if (*number < 1 || *number > std::int64_t{kLockHoldersMax})
      return std::unexpected(fmt::format("--slots is {}: must be 1 to {}", *number, kLockHoldersMax));
    command.slots = static_cast<std::uint64_t>(*number);
  }
  if (!token) return command;
  const auto number = read_token("--token", *token);
  if (!number) return std::unexpected(number.error());
  command.token = *number;
  return command;
}

std::expected<machine::Guard, std::string> read_guard(const std::string& text) {
  // Names of locks may hold colons, tokens do not.
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos || colon == 0)
    return std::unexpected(fmt::format("--guard is '{}': expected LOCK:TOKEN, as in deploy:17", text));
  const auto token = read_token("the token in --guard", text.substr(colon + 1));
  if (!token) return std::unexpected(token.error());
  return machine::Guard{.lock = text.substr(0, colon), .token = *token};
}

}  // namespace pawl::real::cli
