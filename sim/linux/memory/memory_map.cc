#include "sim/linux/memory/memory_map.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <sstream>

namespace pawl::sim::external {

std::vector<MemoryRegion> memory_map_of(pid_t tid) {
  std::vector<MemoryRegion> regions;
  std::ifstream maps(fmt::format("/proc/{}/maps", tid));
  for (std::string line; std::getline(maps, line);) {
    MemoryRegion& region = regions.emplace_back();
    std::istringstream fields(line);
    char dash = 0;
    unsigned major = 0;
    unsigned minor = 0;
    fields >> std::hex >> region.begin >> dash >> region.end >> region.permissions >> region.offset >>
        major >> dash >> minor >> std::dec >> region.inode >> std::ws;
    region.device = makedev(major, minor);
    std::getline(fields, region.path);
  }
  return regions;
}

std::string executable_of(pid_t tid) {
  std::error_code error;
  return std::filesystem::read_symlink(fmt::format("/proc/{}/exe", tid), error);
}

bool runs_shell(pid_t tid) {
  const std::string file = std::filesystem::path(executable_of(tid)).filename();
  return file == "sh" || file == "dash" || file == "bash" || file == "busybox";
}

FileDescriptor open_memory_of(pid_t tid) {
  return FileDescriptor(open(fmt::format("/proc/{}/mem", tid).c_str(), O_RDWR | O_CLOEXEC));
}

}  // namespace pawl::sim::external
