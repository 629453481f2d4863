#pragma once
// `pawl backup` and `pawl verify-backup`. Both print their result and return the exit code.

#include <cstdint>
#include <optional>
#include <string>

#include "real/cli/flags.h"

namespace pawl::real::cli {

/// With `keep`, the target is a directory, in which so many backups remain.
int run_backup(const Flags& flags, const std::string& target, std::optional<std::uint64_t> keep);
int run_verify_backup(const Flags& flags, const std::string& path);

}  // namespace pawl::real::cli
