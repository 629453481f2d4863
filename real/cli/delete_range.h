#pragma once
// `pawl delete-range` outside a transaction. It warns of a deletion that cannot be undone from the history,
// and on a terminal it asks first.

#include <expected>

#include "real/cli/flags.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli {

/// Returns the exit code.
std::expected<int, Error> run_delete_range(api::Session& session, const Flags& flags, const Command& command);

}  // namespace pawl::real::cli
