#pragma once
// The mappings of a thread's address space, as /proc lists them.

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace pawl::sim::external {

struct MemoryRegion {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  /// Such as "r-xp".
  std::string permissions;
  /// Of the file, if it maps one.
  std::uint64_t offset = 0;
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::string path;
};

std::vector<MemoryRegion> memory_map_of(pid_t tid);

}  // namespace pawl::sim::external
