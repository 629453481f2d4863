#pragma once
// Default limits for a process whose memory is limited by a container or a systemd unit.

#include <cstdint>
#include <optional>
#include <string>

#include "real/options/numbers.h"

namespace pawl::real {

/// The lowest memory limit, in bytes, of this process's cgroup and its ancestors, under cgroup v1 or v2.
/// `root` is prepended to every path that is read.
std::optional<std::uint64_t> cgroup_memory_limit(const std::string& root = "");

/// The built-in defaults, with the memory budgets scaled down to fit `memory_limit`.
Numbers default_numbers(std::optional<std::uint64_t> memory_limit);

}  // namespace pawl::real
