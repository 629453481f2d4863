#include "real/redis/lock_command.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

using Read = std::expected<SequenceCommand, std::string>;

struct LockOptions {
  std::optional<std::string> owner;
  std::optional<std::string> wait;
  bool blocks = false;
  std::optional<std::string> slots;
  std::optional<std::string> key;
  std::optional<machine::Guard> guard;
};

/// The words behind the fixed ones: each option at most once. False: something else stands there.
bool read_options(const Command& command, std::size_t at, bool acquires, bool renews, LockOptions& options) {
  for (; at < command.size(); at += 2) {
    if (acquires && is_word(command[at], "GUARD") && !options.guard) {
      options.guard = read_guard(command, at + 1);
      if (!options.guard) return false;
      ++at;
      continue;
    }
    if (acquires && is_word(command[at], "SHARED") && !options.slots) {
      options.slots = std::to_string(kLockHoldersMax);
      --at;
      continue;
    }
    std::optional<std::string>* option = nullptr;
    if (is_word(command[at], "KEY")) option = &options.key;
    if ((acquires || renews) && is_word(command[at], "OWNER")) option = &options.owner;
    if (acquires && (is_word(command[at], "WAIT") || is_word(command[at], "QUEUE"))) {
      option = &options.wait;
      options.blocks = is_word(command[at], "WAIT");
    }
    if (acquires && is_word(command[at], "SLOTS")) option = &options.slots;
    if (option == nullptr || *option || at + 1 == command.size()) return false;
    *option = std::string(command[at + 1]);
  }
  return true;
}

}  // namespace

Duration lease_of(std::int64_t ms) {
  return milliseconds(std::clamp<std::int64_t>(ms, 0, kLeaseMax.ns / milliseconds(1).ns + 1));
}

std::optional<machine::Guard> read_guard(const Command& command, std::size_t at) {
  if (at + 2 > command.size()) return std::nullopt;
  const auto token = read_integer(command[at + 1]);
  if (!token || *token < 1) return std::nullopt;
  return machine::Guard{.lock = std::string(command[at]), .token = static_cast<std::uint64_t>(*token)};
}

Read read_lock_command(const Command& command) {
  const auto usage = [&] { return std::unexpected(wrong_words(command)); };
  std::string name(command[1]);
  if (is_word(command[0], "LOCK.INFO")) {
    SequenceCommand all = one(
        machine::Query{machine::LockList{.prefix = std::move(name), .limit = kListPageMax}}, Shape::Claims);
    all.is_of_one_lock = true;
    return all;
  }
  if (is_word(command[0], "LOCK.GET")) {
    machine::LockGet get{std::move(name)};
    if (command.size() == 2) return one(machine::Query{std::move(get)}, Shape::LockOrNil);
    const auto seen = command.size() == 5 ? read_integer(command[3]) : std::nullopt;
    if (!is_word(command[2], "SEEN") || !seen || *seen < 0) return usage();
    get.seen = {.token = static_cast<std::uint64_t>(*seen), .owner = std::string(command[4])};
    return one(machine::Query{std::move(get)}, Shape::LockOrNil);
  }
  const bool acquires = is_word(command[0], "LOCK.ACQUIRE") || is_word(command[0], "LEASE.GRANT");
  const bool renews = is_word(command[0], "LOCK.RENEW");
  const auto first = read_integer(command[2]);
  const auto second = renews ? read_integer(command[3]) : std::optional<std::int64_t>(0);
  if (!first || !second || *first < 0)
    return std::unexpected<std::string>("ERR value is not an integer or out of range");
  const auto token = static_cast<std::uint64_t>(*first);
  if (is_word(command[0], "LOCK.AWAIT"))
    return one(machine::Query{machine::LockAwait{std::move(name), token}}, Shape::IsHeld);
  LockOptions options;
  if (!read_options(command, renews ? 4 : 3, acquires, renews, options)) return usage();
  const auto wait = read_integer(options.wait.value_or("0"));
  const auto slots = read_integer(options.slots.value_or("1"));
  if (!wait || *wait < 0 || !slots || *slots < 1) return usage();
  machine::Request request{.key = std::move(options.key),
                           .operation = machine::LockRelease{name, token},
                           .guard = std::move(options.guard)};
  if (acquires)
    request.operation = machine::LockAcquire{std::move(name), options.owner.value_or(""), lease_of(*first),
                                             lease_of(*wait), static_cast<std::uint64_t>(*slots)};
  else if (renews)
    request.operation =
        machine::LockRenew{std::move(name), token, lease_of(*second), std::move(options.owner)};
  SequenceCommand read = one(std::move(request), acquires || renews ? Shape::Token : Shape::Gone);
  read.blocks = options.blocks && *wait > 0;
  return read;
}

Read read_lock_list(const Command& command) {
  const auto usage = std::unexpected(wrong_words(command));
  machine::LockList list;
  bool has_prefix = false;
  bool has_limit = false;
  for (std::size_t at = 1; at < command.size(); at += 2) {
    const bool has_value = at + 1 < command.size();
    if (is_word(command[at], "PREFIX") && has_value && !std::exchange(has_prefix, true)) {
      list.prefix = command[at + 1];
    } else if (is_word(command[at], "LIMIT") && has_value && !std::exchange(has_limit, true)) {
      const auto limit = read_integer(command[at + 1]);
      if (!limit || *limit < 1) return usage;
      list.limit = static_cast<std::uint64_t>(*limit);
    } else if (is_word(command[at], "AFTER") && list.after.empty()) {
      const auto after = read_guard(command, ++at);
      if (!after) return usage;
      list.after = after->lock;
      list.after_token = after->token;
    } else {
      return usage;
    }
  }
  return one(machine::Query{std::move(list)}, Shape::Claims);
}

}  // namespace pawl::real::resp
