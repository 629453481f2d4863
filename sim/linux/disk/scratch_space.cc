#include "sim/linux/disk/scratch_space.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <utility>
#include <vector>

#include "sim/linux/base/cannot_simulate.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kPlentyBytes = std::uint64_t{4} << 30U;
/// Other jobs write at the same time.
constexpr std::uint64_t kSpareBytes = 2U << 20U;

constexpr const char* kLockName = "owner.lock";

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
  if (is_chosen) remove_abandoned_directories(chosen);
  if (is_chosen && allows_programs(chosen)) return chosen;
  // Memory is preferred, because the simulator does its own syncs.
  std::vector<std::filesystem::path> places{"/dev/shm", "/tmp", "/var/tmp"};
  std::erase_if(places, [](const auto& place) { return access(place.c_str(), W_OK | X_OK) != 0; });
  std::ranges::for_each(places, remove_abandoned_directories);
  const auto best = std::ranges::max_element(places, {}, [](const auto& place) {
    return std::pair(allows_programs(place), std::min(free_bytes_in(place), kPlentyBytes));
  });
  if (best != places.end() && (!is_chosen || allows_programs(*best))) return *best;
  return is_chosen ? chosen : "/tmp";
}

LockedDirectory::LockedDirectory(const std::filesystem::path& parent) : directory_(parent) {
  // The file gets its name only once it is locked. If the file system has no locks, nobody removes the
  // directory.
  const std::filesystem::path unlocked = path() / "owner";
  lock_ = FileDescriptor(open(unlocked.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  require_file(lock_.is_open(), unlocked);
  if (flock(lock_.get(), LOCK_EX) == 0)
    require_file(std::rename(unlocked.c_str(), (path() / kLockName).c_str()) == 0, unlocked);
}

void remove_abandoned_directories(const std::filesystem::path& parent) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(parent, error), end; entry != end; entry.increment(error)) {
    const std::filesystem::path& path = entry->path();
    struct stat status{};
    if (!path.filename().native().starts_with("pawl-sim-") || lstat(path.c_str(), &status) != 0 ||
        !S_ISDIR(status.st_mode) || status.st_uid != geteuid())
      continue;
    const FileDescriptor lock(open((path / kLockName).c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
    if (lock.is_open() && flock(lock.get(), LOCK_EX | LOCK_NB) == 0) remove_directory(path);
  }
}

void remove_directory(const std::filesystem::path& path) {
  namespace fs = std::filesystem;
  // When the program ends early, other workers may still be adding and removing files.
  constexpr int kAttemptsMax = 100;
  std::error_code error;
  for (int i = 0; i < kAttemptsMax && fs::exists(path, error); ++i) {
    fs::remove_all(path, error);
    if (error != std::errc::permission_denied) continue;
    chmod(path.c_str(), S_IRWXU);
    for (fs::recursive_directory_iterator entry(path, error), end; entry != end; entry.increment(error))
      if (fs::is_directory(entry->symlink_status(error))) chmod(entry->path().c_str(), S_IRWXU);
  }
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
