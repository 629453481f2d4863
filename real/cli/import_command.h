#pragma once
// `pawl import`: checks a whole file, then applies its lines as ordinary writes, a batch at a time.

#include <expected>

#include "real/cli/flags.h"
#include "real/cli/transfer_command.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli {

/// Returns the exit code, or the error of the request that stopped the import. It prints a summary either
/// way.
std::expected<int, Error> run_import(api::Session& session, const Flags& flags, const ImportCommand& command);

}  // namespace pawl::real::cli
