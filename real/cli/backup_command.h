#pragma once
// `pawl backup` and `pawl verify-backup`. Both print their result and return the exit code.

#include <string>

#include "real/cli/flags.h"

namespace pawl::real::cli {

int run_backup(const Flags& flags, const std::string& path);
int run_verify_backup(const Flags& flags, const std::string& path);

}  // namespace pawl::real::cli
