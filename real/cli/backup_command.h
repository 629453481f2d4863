#pragma once
// `pawl backup` and `pawl verify-backup`. Both print their result and return the exit code.

#include <cstdint>
#include <optional>
#include <string>

#include "real/cli/backup_upload.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

/// With `keep`, the target is a directory, in which so many backups remain. With an upload command, the
/// backup counts as stored only once that has succeeded.
int run_backup(const Flags& flags, const std::string& target, std::optional<std::uint64_t> keep,
               const RemoteCommands& remote);
int run_verify_backup(const Flags& flags, const std::string& path);

}  // namespace pawl::real::cli
