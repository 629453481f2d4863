#pragma once
// `pawl resume`: lists or ends the suspensions of a restored cluster.

#include "real/cli/flags.h"
#include "real/edges/grpc/session.h"

namespace pawl::real::cli {

/// `words` follow `resume`.
std::expected<Command, std::string> parse_resume_command(std::span<const std::string> words);

/// Prints the result and returns the exit code.
std::expected<int, Error> run_resume(api::Session& session, const Flags& flags, const Command& command);

}  // namespace pawl::real::cli
