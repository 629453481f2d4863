#pragma once
// A thread's address space as /proc shows it: its mappings, its program and its memory.

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/base/file_descriptor.h"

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
/// Without its path. From Linux 6.11 on, it costs the same however many mappings there are.
std::optional<MemoryRegion> region_at(pid_t tid, std::uint64_t address);
/// The file that it has executed, by the same path as in its mappings.
std::string executable_of(pid_t tid);
/// It goes by that file, because a script gives the process its own name.
bool runs_shell(pid_t tid);
/// A write to this also changes code that is read-only. It may have failed to open.
FileDescriptor open_memory_of(pid_t tid);

}  // namespace pawl::sim::external
