#pragma once
// `pawl backup DIRECTORY --follow`. core/recovery/archiver.h makes the decisions.

#include <string>

#include "real/cli/backup_upload.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

/// Runs until a signal arrives, the directory fails, or the nodes deny access from the start. Returns the
/// exit code.
int run_archiver(const Flags& flags, const std::string& directory, Duration retention,
                 const RemoteCommands& remote);

}  // namespace pawl::real::cli
