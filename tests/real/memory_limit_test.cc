// The cgroup memory limit is found in each common layout, and lowers only the limits that are not set.

#include "real/options/memory_limit.h"

#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "real/options/config.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

class MemoryLimit : public testing::Test {
 protected:
  void put(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_ / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << "\n";
  }
  std::optional<std::uint64_t> limit() const { return cgroup_memory_limit(root_.path()); }

  TemporaryFolder root_;
};

TEST_F(MemoryLimit, IsTheLowestAmongTheAncestorsUnderV2) {
  EXPECT_EQ(limit(), std::nullopt);
  put("proc/self/mountinfo", "30 24 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw,nsdelegate");
  put("proc/self/cgroup", "0::/pods/a:b");
  put("cg/pods/a:b/memory.max", "max");
  put("cg/other/memory.max", "1");
  EXPECT_EQ(limit(), std::nullopt);
  put("cg/pods/a:b/memory.max", "3000");
  EXPECT_EQ(limit(), 3000U);
  put("cg/pods/memory.max", "2000");
  EXPECT_EQ(limit(), 2000U);
  put("cg/pods/a:b/memory.high", "1000");
  EXPECT_EQ(limit(), 1000U);
}

TEST_F(MemoryLimit, IsAtTheMountPointInsideANamespace) {
  put("proc/self/mountinfo", "30 24 0:26 / /c\\040g rw - cgroup2 cgroup2 rw");
  put("proc/self/cgroup", "0::/");
  put("c g/memory.max", "4000");
  EXPECT_EQ(limit(), 4000U);
}

TEST_F(MemoryLimit, IsFoundUnderV1WhereOnlyASubtreeIsMounted) {
  put("proc/self/mountinfo",
      "31 24 0:27 / /cpu rw - cgroup cgroup rw,cpu\n"
      "32 24 0:28 /docker/x /memory rw - cgroup cgroup rw,memory\n"
      "33 24 0:29 / /unified rw - cgroup2 cgroup2 rw");
  put("proc/self/cgroup", "5:cpu:/\n4:memory:/docker/x/inner\n0::/");
  put("memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(limit(), std::nullopt);
  put("memory/inner/memory.limit_in_bytes", "5000");
  EXPECT_EQ(limit(), 5000U);
  put("memory/memory.stat", "cache 1\nhierarchical_memory_limit 4000");
  EXPECT_EQ(limit(), 4000U);
}

TEST_F(MemoryLimit, ScalesOnlyTheDefaults) {
  EXPECT_EQ(default_numbers(std::nullopt), Numbers{});
  EXPECT_EQ(default_numbers(UINT64_MAX), Numbers{});
  for (const NumberOption& option : kNumberOptions)
    EXPECT_TRUE(option.allows(default_numbers(0).*option.value));
  const std::array<const char*, 3> flags{"pawld", "--remembered-keys", "10000000"};
  const Numbers numbers = read_config(3, flags.data(), default_numbers(512U << 20U)).value().numbers;
  EXPECT_EQ(numbers.quota_mb, 128U);
  EXPECT_EQ(numbers.remembered_free_keys, 125'000U);
  EXPECT_EQ(numbers.remembered_keys, 10'000'000U);
}

}  // namespace
}  // namespace pawl::real
