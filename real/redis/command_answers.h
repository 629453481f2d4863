#pragma once
// COMMAND and its subcommands: the table of commands as Redis tells its own. Pure.

#include <string>

#include "real/redis/parser.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

/// Appends the answer, which may be an error. The number of words has been looked at.
void add_command_answer(std::string& out, const Command& command, Protocol protocol);

}  // namespace pawl::real::resp
