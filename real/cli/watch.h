#pragma once
// `pawl watch`: prints changes, and resumes through another node when a stream fails.

#include <expected>

#include "core/base/error.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

/// Returns the exit code, or an error for the caller to print. The timeout applies only until a node has
/// confirmed the watch.
std::expected<int, Error> run_key_watch(const Flags& flags, const StoreCommand& command);

}  // namespace pawl::real::cli
