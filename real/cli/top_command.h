#pragma once
// `pawl top`: the busiest names, users and clients of all nodes, and their latest slow requests.

#include <expected>

#include "real/cli/flags.h"

namespace pawl::real::cli {

/// Prints up to `count` lines of each list, and returns the exit code.
std::expected<int, Error> run_top(const Flags& flags, std::size_t count);

}  // namespace pawl::real::cli
