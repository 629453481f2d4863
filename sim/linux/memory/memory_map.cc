#include "sim/linux/memory/memory_map.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <string_view>

namespace pawl::sim::external {
namespace {

/// The kernel's procmap_query, which the headers of Debian 12 lack.
struct MapQuery {
  std::uint64_t size = sizeof(MapQuery);
  std::uint64_t query_flags = 0;
  std::uint64_t address = 0;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  std::uint64_t flags = 0;
  std::uint64_t page_size = 0;
  std::uint64_t offset = 0;
  std::uint64_t inode = 0;
  std::uint32_t device_major = 0;
  std::uint32_t device_minor = 0;
  std::uint32_t name_size = 0;
  std::uint32_t build_id_size = 0;
  std::uint64_t name_address = 0;
  std::uint64_t build_id_address = 0;
};
constexpr auto kMapQueryRequest = _IOWR('f', 17, MapQuery);

std::string maps_path(pid_t tid) { return fmt::format("/proc/{}/maps", tid); }

/// Also removes the character that follows the number.
std::uint64_t take_number(std::string_view& line, int base) {
  std::uint64_t number = 0;
  const char* const end = std::from_chars(line.begin(), line.end(), number, base).ptr;
  line = {std::min(end + 1, line.end()), line.end()};
  return number;
}

MemoryRegion region_of_line(std::string_view line) {
  MemoryRegion region;
  region.begin = take_number(line, 16);
  region.end = take_number(line, 16);
  region.permissions = line.substr(0, 4);
  line.remove_prefix(std::min<std::size_t>(5, line.size()));
  region.offset = take_number(line, 16);
  const auto device_major = static_cast<unsigned>(take_number(line, 16));
  region.device = makedev(device_major, static_cast<unsigned>(take_number(line, 16)));
  region.inode = take_number(line, 10);
  region.path = line.substr(std::min(line.find_first_not_of(' '), line.size()));
  return region;
}

}  // namespace

std::vector<MemoryRegion> memory_map_of(pid_t tid) {
  std::vector<MemoryRegion> regions;
  std::ifstream maps(maps_path(tid));
  for (std::string line; std::getline(maps, line);) regions.push_back(region_of_line(line));
  return regions;
}

std::optional<MemoryRegion> region_at(pid_t tid, std::uint64_t address) {
  const FileDescriptor maps(open(maps_path(tid).c_str(), O_RDONLY | O_CLOEXEC));
  if (MapQuery query{.address = address}; ioctl(maps.get(), kMapQueryRequest, &query) == 0) {
    std::string permissions = "rwxs";
    for (std::size_t bit = 0; bit < permissions.size(); ++bit)
      if ((query.flags >> bit & 1U) == 0) permissions[bit] = "---p"[bit];
    return MemoryRegion{query.begin,
                        query.end,
                        std::move(permissions),
                        query.offset,
                        makedev(query.device_major, query.device_minor),
                        query.inode,
                        {}};
  }
  if (errno == ENOENT) return std::nullopt;
  for (MemoryRegion& region : memory_map_of(tid))
    if (region.begin <= address && address < region.end) return std::move(region);
  return std::nullopt;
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
