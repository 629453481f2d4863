// The default memory limit honours every enclosing cgroup. The hierarchies are files in a temporary
// directory.

#include "checker/cli/cgroup.h"

#include <gtest/gtest.h>

#include "tests/checker/in_a_folder.h"

namespace pawl::checker {
namespace {

class Cgroup : public testing::InAFolder {
 protected:
  std::uint64_t limit(const std::string& membership) {
    return cgroup_memory_limit(write("cgroup", membership), folder_);
  }
};

TEST_F(Cgroup, TakesTheLowestLimitOfAllAncestors) {
  std::filesystem::create_directories(folder_ / "slice/job/step");
  write("slice/job/step/memory.max", "max\n");
  EXPECT_EQ(limit("0::/slice/job/step\n"), UINT64_MAX);
  write("slice/job/memory.max", "500\n");
  write("slice/memory.max", "300\n");
  write("memory.max", "900\n");
  EXPECT_EQ(limit("0::/slice/job/step\n"), 300U);
  EXPECT_EQ(limit("0::/not/mounted\n"), 900U);
  EXPECT_EQ(limit(""), 900U);
}

TEST_F(Cgroup, ReadsVersionOne) {
  std::filesystem::create_directories(folder_ / "memory/job");
  write("memory/job/memory.limit_in_bytes", "700\n");
  EXPECT_EQ(limit("5:memory:/job/step\n4:cpu,cpuacct:/other\n0::/\n"), 700U);
}

TEST_F(Cgroup, RoundsTheQuotaOfCpusUp) {
  const auto cpus = [&](const std::string& membership) {
    return cgroup_cpu_limit(write("cgroup", membership), folder_);
  };
  std::filesystem::create_directories(folder_ / "cpu/job");
  write("cpu.max", "max 100000\n");
  write("cpu/cpu.cfs_quota_us", "-1\n");
  write("cpu/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(cpus("4:cpu,cpuacct:/job\n0::/\n"), UINT64_MAX);
  write("cpu.max", "250000 100000\n");
  EXPECT_EQ(cpus("0::/\n"), 3U);
  write("cpu/job/cpu.cfs_quota_us", "100000\n");
  write("cpu/job/cpu.cfs_period_us", "50000\n");
  EXPECT_EQ(cpus("4:cpu,cpuacct:/job\n3:cpuset:/other\n0::/\n"), 2U);
}

}  // namespace
}  // namespace pawl::checker
