#pragma once
// The limits that control groups impose on this process.

#include <cstdint>
#include <string>

namespace pawl::checker {

/// The lowest limit in bytes of the process's cgroup and its ancestors, in cgroup v1 or v2; UINT64_MAX if
/// there is none. `membership` is the path of /proc/self/cgroup, `mount` that of /sys/fs/cgroup.
std::uint64_t cgroup_memory_limit(const std::string& membership, const std::string& mount);
/// The same for the quota of CPU time, in whole CPUs and rounded up.
std::uint64_t cgroup_cpu_limit(const std::string& membership, const std::string& mount);

}  // namespace pawl::checker
