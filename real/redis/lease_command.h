#pragma once
// The commands of leases, from words to asks: a lease is a lock that nobody else wants. Pure.

#include <expected>
#include <string>

#include "real/redis/sequence_command.h"

namespace pawl::real::resp {

/// As read_sequence_command(); the number of words has been looked at.
std::expected<SequenceCommand, std::string> read_lease_command(const Command& command);

}  // namespace pawl::real::resp
