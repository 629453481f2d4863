#pragma once
// `pawl export` from a running cluster, a page at a time.

#include "real/cli/transfer_command.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli {

/// `timeout` is for each request. Errors go to standard error in every format. Returns the exit code.
int export_from_cluster(api::Session& session, Duration timeout, const ExportCommand& command);

}  // namespace pawl::real::cli
