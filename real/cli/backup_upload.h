#pragma once
// The operator's commands that copy a backup off this machine, and that delete such a copy.

#include <expected>
#include <functional>
#include <string>

namespace pawl::real::cli {

/// Both are for `sh -c`; empty: none.
struct RemoteCommands {
  std::string upload{};
  std::string prune{};
};

using ShouldStop = std::function<bool()>;

/// Runs a command with the file's absolute path in PAWL_BACKUP_FILE and its name in PAWL_BACKUP_NAME, and
/// waits for it. Its output goes to standard error. The error says how the command ended. Once `should_stop`
/// returns true, the command's process group is ended.
std::expected<void, std::string> run_for_backup(const std::string& command, const std::string& path,
                                                const ShouldStop& should_stop);

}  // namespace pawl::real::cli
