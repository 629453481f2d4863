#include "sim/cli/job_count.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <string>
#include <thread>

#include "checker/cli/cgroup.h"

namespace pawl::sim {
namespace {

/// Most scenarios need a quarter of this, and a cluster of JVMs most of it.
constexpr std::uint64_t kBytesPerJob = std::uint64_t{1} << 30U;

std::uint64_t allowed_cpu_count() {
  cpu_set_t allowed{};
  if (sched_getaffinity(0, sizeof allowed, &allowed) != 0) return std::thread::hardware_concurrency();
  return static_cast<std::uint64_t>(CPU_COUNT(&allowed));
}

std::uint64_t available_bytes() {
  std::ifstream lines("/proc/meminfo");
  std::string name;
  for (std::uint64_t kib = 0; lines >> name >> kib; std::getline(lines, name))
    if (name == "MemAvailable:") return kib << 10U;
  return std::numeric_limits<std::uint64_t>::max();
}

}  // namespace

std::uint32_t affordable_job_count() {
  const std::string membership = "/proc/self/cgroup";
  const std::string mount = "/sys/fs/cgroup";
  const std::uint64_t bytes = std::min(available_bytes(), checker::cgroup_memory_limit(membership, mount));
  const std::uint64_t count =
      std::min({allowed_cpu_count(), checker::cgroup_cpu_limit(membership, mount), bytes / kBytesPerJob});
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(count, 1, kJobsMax));
}

}  // namespace pawl::sim
