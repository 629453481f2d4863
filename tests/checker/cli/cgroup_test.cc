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

}  // namespace
}  // namespace pawl::checker
