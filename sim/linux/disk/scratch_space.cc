#include "sim/linux/disk/scratch_space.h"

#include <fmt/format.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>
#include <vector>

#include "sim/linux/base/cannot_simulate.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kPlentyBytes = std::uint64_t{4} << 30U;
/// Other jobs write at the same time.
constexpr std::uint64_t kSpareBytes = 2U << 20U;

/// A file system without a limit reports no size.
std::uint64_t free_bytes_in(const std::filesystem::path& directory) {
  struct statvfs volume{};
  if (statvfs(directory.c_str(), &volume) != 0 || volume.f_blocks == 0) return UINT64_MAX;
  return volume.f_files > 0 && volume.f_favail == 0 ? 0 : volume.f_bavail * volume.f_frsize;
}

}  // namespace

bool allows_programs(const std::filesystem::path& directory) {
  struct statvfs volume{};
  return statvfs(directory.c_str(), &volume) != 0 || (volume.f_flag & ST_NOEXEC) == 0;
}

std::filesystem::path choose_scratch_parent() {
  const char* const chosen = std::getenv("TMPDIR");
  const bool is_chosen = chosen != nullptr && *chosen != '\0';
  if (is_chosen && allows_programs(chosen)) return chosen;
  // Memory is preferred, because the simulator does its own syncs.
  std::vector<std::filesystem::path> places{"/dev/shm", "/tmp", "/var/tmp"};
  std::erase_if(places, [](const auto& place) { return access(place.c_str(), W_OK | X_OK) != 0; });
  const auto best = std::ranges::max_element(places, {}, [](const auto& place) {
    return std::pair(allows_programs(place), std::min(free_bytes_in(place), kPlentyBytes));
  });
  if (best != places.end() && (!is_chosen || allows_programs(*best))) return *best;
  return is_chosen ? chosen : "/tmp";
}

std::uint64_t require_scratch_space(const std::filesystem::path& directory, std::uint64_t bytes) {
  const std::uint64_t free = free_bytes_in(directory);
  if (free < bytes + kSpareBytes) refuse_real_shortage(ENOSPC, directory);
  return free;
}

void refuse_real_shortage(int error, const std::filesystem::path& directory) {
  if (error != ENOSPC && error != EDQUOT) return;
  throw CannotSimulate(fmt::format(
      "the simulator has no space left for the simulated disks, at {}; set TMPDIR to a directory with more "
      "space, or use fewer --jobs",
      directory.string()));
}

}  // namespace pawl::sim::external
