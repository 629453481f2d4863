#pragma once
// `pawl export --from BACKUP`, which needs no cluster.

#include "real/cli/transfer_command.h"

namespace pawl::real::cli {

/// The command names a backup. Writes no line unless the whole file is intact. Returns the exit code.
int export_from_backup(const ExportCommand& command);

}  // namespace pawl::real::cli
