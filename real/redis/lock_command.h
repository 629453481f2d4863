#pragma once
// The commands of locks, from words to asks. Pure.

#include <expected>
#include <optional>
#include <string>

#include "real/redis/sequence_command.h"

namespace pawl::real::resp {

/// A lease of so many milliseconds, from 0 on. What does not fit stays above every limit.
Duration lease_of(std::int64_t ms);

/// The two words behind GUARD: a lock and the token under which it must be held. Nothing if they are not
/// these.
std::optional<machine::Guard> read_guard(const Command& command, std::size_t at);

/// As read_sequence_command(); the number of words has been looked at.
std::expected<SequenceCommand, std::string> read_lock_command(const Command& command);

std::expected<SequenceCommand, std::string> read_lock_list(const Command& command);

}  // namespace pawl::real::resp
