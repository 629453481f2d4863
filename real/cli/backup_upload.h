#pragma once
// The operator's commands that copy a backup off this machine, and that delete such a copy.

#include <expected>
#include <string>

namespace pawl::real::cli {

/// Both are for `sh -c`; empty: none.
struct RemoteCommands {
  std::string upload{};
  std::string prune{};
};

/// Runs a command with the file's absolute path in PAWL_BACKUP_FILE and its name in PAWL_BACKUP_NAME, and
/// waits for it. Its output goes to standard error. The error says how the command ended. Needs an EndNoted,
/// whose signal ends the command's process group.
std::expected<void, std::string> run_for_backup(const std::string& command, const std::string& path);

}  // namespace pawl::real::cli
