#pragma once
// `pawl lock`, `extend-lock` and `unlock`: what a person wants of a lock, beside its name and the key.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/machine/locks/operations.h"

namespace pawl::real::cli {

struct LockCommand {
  /// What the holder calls itself; extend, none: as before.
  std::optional<std::string> owner;
  Duration lease = seconds(30);
  /// How long to stand in line for it; none: not at all, or with a program for as long as a command may take.
  std::optional<Duration> wait;
  /// Lock: how many may hold it together.
  std::uint64_t slots = 1;
  /// Extend, unlock; none: that of the lock that this shell took.
  std::optional<std::uint64_t> token;
  /// Lock: what runs while the lock is held, and its words; empty: nothing.
  std::vector<std::string> program;
  /// Watch: how many answers are printed; 0: no end.
  std::uint64_t times = 0;
  bool in_memory = false;
};

/// Reads the words behind the name (the lease in milliseconds, or nothing) and the values of --wait, --slots
/// and --token. The error says what to write instead.
std::expected<LockCommand, std::string> read_lock_words(std::span<const std::string> words,
                                                        const std::optional<std::string>& wait,
                                                        const std::optional<std::string>& slots,
                                                        const std::optional<std::string>& token);

/// Reads the value of --guard, a lock and its token: "deploy:17".
std::expected<machine::Guard, std::string> read_guard(const std::string& text);

}  // namespace pawl::real::cli
