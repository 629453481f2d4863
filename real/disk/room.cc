#include "real/disk/room.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace pawl::real {
namespace {

/// What is put by: rows that become files before the old ones go, and some segments of the log.
constexpr std::uint64_t kReserveBytes = 64U << 20U;
/// What a start writes: little more than a database's list of its files.
constexpr std::uint64_t kStartBytes = 16U << 20U;
constexpr std::uint64_t kUnlimitedBytes = std::uint64_t{1} << 62U;
constexpr std::chrono::seconds kLooksEvery(1);

std::string reserve_in(const std::string& folder) { return folder + "/reserve"; }

std::uint64_t free_bytes(const std::string& folder) {
  struct statvfs disk{};
  if (::statvfs(folder.c_str(), &disk) != 0) return kUnlimitedBytes;
  return std::uint64_t{disk.f_bavail} * disk.f_frsize;
}

bool has_reserve(const std::string& folder) {
  struct stat file{};
  return ::stat(reserve_in(folder).c_str(), &file) == 0 &&
         static_cast<std::uint64_t>(file.st_size) == kReserveBytes;
}

/// 0, or why it cannot be put by.
int put_by(const std::string& folder) {
  const std::string path = reserve_in(folder);
  const std::string unfinished = path + ".new";
  const int file = ::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return errno;
  int refused = ::posix_fallocate(file, 0, static_cast<off_t>(kReserveBytes));
  ::close(file);
  if (refused == 0 && ::rename(unfinished.c_str(), path.c_str()) != 0) refused = errno;
  if (refused != 0) ::unlink(unfinished.c_str());
  return refused;
}

}  // namespace

std::expected<void, Failure> Room::prepare(const std::string& folder, int exit_code) {
  const int refused = has_reserve(folder) ? 0 : put_by(folder);
  const bool is_enough = free_bytes(folder) >= kStartBytes;
  if (refused == 0) {
    if (!is_enough) ::unlink(reserve_in(folder).c_str());
    return {};
  }
  // A node that has run before needs little to go on, even if it takes no changes then.
  if (is_enough && exit_code == kExitDisk) return {};
  return std::unexpected(
      Failure{exit_code, fmt::format("not enough space in the data directory {}: {}; a node needs {} MiB "
                                     "free to start; free disk space and restart; no data was lost",
                                     folder, std::strerror(refused), kReserveBytes >> 20U)});
}

Room::Room(std::string folder, std::function<void(std::uint64_t)> told)
    : folder_(std::move(folder)), told_(std::move(told)), thread_([this] { run(); }) {}

Room::~Room() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void Room::found_none() {
  ::unlink(reserve_in(folder_).c_str());
  {
    const std::lock_guard lock(mutex_);
    is_news_ = true;
  }
  changed_.notify_one();
}

void Room::run() {
  if (folder_.empty()) return told_(kUnlimitedBytes);
  std::unique_lock lock(mutex_);
  while (!is_stopped_) {
    is_news_ = false;
    lock.unlock();
    // Put by again only where much more is left: else the reserve would be what fills the disk.
    if (!has_reserve(folder_) && free_bytes(folder_) >= 3 * kReserveBytes) put_by(folder_);
    told_(free_bytes(folder_) + (has_reserve(folder_) ? kReserveBytes : 0));
    lock.lock();
    changed_.wait_for(lock, kLooksEvery, [&] { return is_stopped_ || is_news_; });
  }
}

}  // namespace pawl::real
