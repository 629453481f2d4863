#pragma once
// `pawl user`, `pawl role` and `pawl auth`.

#include <span>

#include "real/cli/flags.h"

namespace pawl::real::cli {

/// `words` include the command's name. Errors do not quote them, because one may be a misplaced password.
std::expected<Command, std::string> parse_access_command(std::span<const std::string> words);

/// Returns the exit code, or an error for the caller to print.
std::expected<int, Error> run_access_command(const Flags& flags, const AccessCommand& command);

/// Whether a line of the shell looks like an attempt to pass a secret, and must stay out of the history.
bool may_hold_secret(const std::string& line);

}  // namespace pawl::real::cli
