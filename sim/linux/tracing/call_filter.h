#pragma once
// The seccomp filter. It passes on or answers the system calls whose rows need no handler, and stops the
// program at every other one.

#include <linux/filter.h>

#include <cstdint>
#include <vector>

namespace pawl::sim::external {

/// Networked is for a program on a NetworkedHost.
enum class FilterKind : std::uint8_t { Plain, Networked };

/// Throws CannotSimulate.
const std::vector<sock_filter>& call_filter(FilterKind kind);

}  // namespace pawl::sim::external
