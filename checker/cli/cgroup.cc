#include "checker/cli/cgroup.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <string_view>

namespace pawl::checker {
namespace {

constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();

/// Gets the directory of a group.
using LimitReader = std::uint64_t (*)(const std::string&);

// Missing levels are skipped: a container may see its own group mounted as the root.
std::uint64_t lowest_up_to_root(std::string_view mount, std::string_view group, LimitReader limit_in) {
  std::uint64_t lowest = kUnlimited;
  for (;;) {
    lowest = std::min(lowest, limit_in(fmt::format("{}{}", mount, group)));
    const std::size_t slash = group.rfind('/');
    if (slash == std::string_view::npos) return lowest;
    group = group.substr(0, slash);
  }
}

std::uint64_t lowest_limit(const std::string& membership, const std::string& mount,
                           std::string_view controller, LimitReader v1_limit_in, LimitReader v2_limit_in) {
  std::string v1_group;
  std::string v2_group;
  std::ifstream lines(membership);
  for (std::string id, controllers, group;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, group);) {
    if (controllers.empty()) v2_group = group;
    if (fmt::format(",{},", controllers).contains(fmt::format(",{},", controller))) v1_group = group;
  }
  return std::min(lowest_up_to_root(mount, v2_group, v2_limit_in),
                  lowest_up_to_root(fmt::format("{}/{}", mount, controller), v1_group, v1_limit_in));
}

/// An unlimited group says "max".
std::uint64_t bytes_in(const std::string& path) {
  std::uint64_t bytes = 0;
  return std::ifstream(path) >> bytes ? bytes : kUnlimited;
}

/// An unlimited group has the quota "max" or -1.
std::uint64_t cpus_of(std::istream& quota_file, std::istream& period_file) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(quota_file >> quota) || !(period_file >> period) || quota <= 0 || period <= 0) return kUnlimited;
  return static_cast<std::uint64_t>((quota - 1) / period + 1);
}

}  // namespace

std::uint64_t cgroup_memory_limit(const std::string& membership, const std::string& mount) {
  return lowest_limit(
      membership, mount, "memory",
      [](const std::string& group) { return bytes_in(group + "/memory.limit_in_bytes"); },
      [](const std::string& group) { return bytes_in(group + "/memory.max"); });
}

std::uint64_t cgroup_cpu_limit(const std::string& membership, const std::string& mount) {
  return lowest_limit(
      membership, mount, "cpu",
      [](const std::string& group) {
        std::ifstream quota(group + "/cpu.cfs_quota_us");
        std::ifstream period(group + "/cpu.cfs_period_us");
        return cpus_of(quota, period);
      },
      [](const std::string& group) {
        std::ifstream both(group + "/cpu.max");
        return cpus_of(both, both);
      });
}

}  // namespace pawl::checker
