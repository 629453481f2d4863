#include "sim/linux/memory/memory_map.h"

#include <fmt/format.h>
#include <sys/sysmacros.h>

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

}  // namespace pawl::sim::external
