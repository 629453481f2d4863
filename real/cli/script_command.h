#pragma once
// `pawl run`: sends a Lua script to a node and prints what it returns.

#include <expected>
#include <span>
#include <string>

#include "real/cli/flags.h"

namespace pawl::real::cli {

/// `words` are those after `run`. Reads the script's file.
std::expected<Command, std::string> parse_run_command(std::span<const std::string> words,
                                                      StandardInput input);

/// Tries the endpoints in turn until the timeout. Returns the exit code, or an error for the caller to print.
std::expected<int, Error> run_script_command(const Flags& flags, const Command& command,
                                             const std::string& idempotency_key);

}  // namespace pawl::real::cli
