#include "checker/cli/cgroup.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <string_view>

namespace pawl::checker {
namespace {

// Missing levels are skipped: a container may see its own group mounted as the root.
std::uint64_t lowest_up_to_root(std::string_view mount, std::string_view group, std::string_view file) {
  std::uint64_t lowest = std::numeric_limits<std::uint64_t>::max();
  for (;;) {
    std::uint64_t limit = 0;  // an unlimited group says "max"
    if (std::ifstream(fmt::format("{}{}/{}", mount, group, file)) >> limit) lowest = std::min(lowest, limit);
    const std::size_t slash = group.rfind('/');
    if (slash == std::string_view::npos) return lowest;
    group = group.substr(0, slash);
  }
}

}  // namespace

std::uint64_t cgroup_memory_limit(const std::string& membership, const std::string& mount) {
  std::string v1_group;
  std::string v2_group;
  std::ifstream lines(membership);
  for (std::string id, controllers, group;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, group);) {
    if (controllers.empty()) v2_group = group;
    if (controllers.contains("memory")) v1_group = group;
  }
  return std::min(lowest_up_to_root(mount, v2_group, "memory.max"),
                  lowest_up_to_root(mount + "/memory", v1_group, "memory.limit_in_bytes"));
}

}  // namespace pawl::checker
