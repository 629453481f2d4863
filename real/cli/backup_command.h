#pragma once
// `pawl backup` and `pawl verify-backup`. Both print their result and return the exit code.

#include <cstdint>
#include <optional>
#include <string>

#include "real/backup/file.h"
#include "real/cli/backup_upload.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

using BackupResult = std::expected<backup::Contents, Failure>;

/// Takes one backup, in several attempts if need be. It returns none once `should_stop` has returned true.
std::optional<BackupResult> save_backup(const Flags& flags, const std::string& path,
                                        const ShouldStop& should_stop);

/// With `keep`, the target is a directory, in which so many backups remain. With an upload command, the
/// backup counts as stored only once that has succeeded.
int run_backup(const Flags& flags, const std::string& target, std::optional<std::uint64_t> keep,
               const RemoteCommands& remote);
int run_verify_backup(const Flags& flags, const std::string& path);

}  // namespace pawl::real::cli
