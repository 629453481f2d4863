#include "sim/linux/files/file_status.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <cerrno>

#include "sim/linux/files/container_paths.h"
#include "sim/linux/machine/machine.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kInodeCount = 1U << 24U;
/// The unit of st_blocks.
constexpr std::int64_t kStatBlockSize = 512;
constexpr auto kBlockSize = static_cast<std::int64_t>(kDiskBlockSize);
/// The devices of the simulated disk, of the installed files, and of pipes, sockets and /proc.
constexpr unsigned kDiskMajor = 8;
constexpr unsigned kDiskMinor = 17;
constexpr unsigned kInstalledMinor = 1;
constexpr unsigned kTransientMinor = 20;
/// Of /dev/shm. MariaDB does not sync a file that is on the same device.
constexpr unsigned kMemoryMinor = 21;
/// The real numbers of /proc change whenever the kernel needs memory, so all its files have this one.
constexpr std::uint64_t kProcInode = 1;

std::uint64_t status_address(const Thread& thread) {
  return thread.argument(thread.call() == SYS_statx ? 4 : thread.call() == SYS_newfstatat ? 2 : 1);
}

statx_timestamp stamp_of(const timespec& time) {
  return {time.tv_sec, static_cast<std::uint32_t>(time.tv_nsec), 0};
}

}  // namespace

FileStatus::FileStatus(ProcessDisk& disk, Tracer& tracer, Paths& paths, const Files& files)
    : disk_(disk), tracer_(tracer), paths_(paths), files_(files) {
  struct stat status{};
  require_success(stat("/proc/self", &status) == 0, "stat of /proc");
  proc_device_ = status.st_dev;
}

void FileStatus::report_stat(Thread& thread) {
  const bool is_of_descriptor = thread.call() == SYS_fstat && thread.int_argument(0) >= 0;
  if (const auto path = is_of_descriptor ? CallPath{thread.int_argument(0), ""} : Paths::path_of(thread, 0)) {
    const int flags = is_of_descriptor                  ? AT_EMPTY_PATH
                      : thread.call() == SYS_newfstatat ? thread.int_argument(3)
                      : thread.call() == SYS_lstat      ? AT_SYMLINK_NOFOLLOW
                                                        : 0;
    const auto status = paths_.status_of(thread, *path, flags);
    return status ? report(thread, *status) : thread.answer(-status.error());
  }
  const std::int64_t result = tracer_.perform(thread);
  result != 0 ? thread.answer(result) : report(thread, thread.load<struct stat>(status_address(thread)));
}

void FileStatus::report_statx(Thread& thread) {
  const std::int64_t result = tracer_.inject(
      thread, SYS_statx, {thread.argument(0), thread.argument(1), thread.argument(2), STATX_BASIC_STATS});
  if (result != 0) return thread.answer(result);
  const auto real = thread.load<struct statx>(status_address(thread));
  struct stat status{};
  status.st_dev = makedev(real.stx_dev_major, real.stx_dev_minor);
  status.st_ino = real.stx_ino;
  status.st_mode = real.stx_mode;
  status.st_nlink = real.stx_nlink;
  status.st_uid = real.stx_uid;
  status.st_gid = real.stx_gid;
  status.st_size = static_cast<off_t>(real.stx_size);
  status.st_mtim = {real.stx_mtime.tv_sec, real.stx_mtime.tv_nsec};
  status.st_rdev = makedev(real.stx_rdev_major, real.stx_rdev_minor);
  report(thread, status);
}

void FileStatus::report(Thread& thread, struct stat status) {
  const std::int64_t born = simulate(status);
  const auto answer_with = [&](const auto& shown) {
    thread.answer(thread.write(status_address(thread), &shown, sizeof shown) ? 0 : -EFAULT);
  };
  if (thread.call() != SYS_statx) return answer_with(status);
  struct statx shown{};
  shown.stx_mask = STATX_BASIC_STATS | STATX_BTIME;
  shown.stx_blksize = static_cast<std::uint32_t>(status.st_blksize);
  shown.stx_nlink = static_cast<std::uint32_t>(status.st_nlink);
  shown.stx_uid = status.st_uid;
  shown.stx_gid = status.st_gid;
  shown.stx_mode = static_cast<std::uint16_t>(status.st_mode);
  shown.stx_ino = status.st_ino;
  shown.stx_size = static_cast<std::uint64_t>(status.st_size);
  shown.stx_blocks = static_cast<std::uint64_t>(status.st_blocks);
  shown.stx_atime = stamp_of(status.st_atim);
  shown.stx_btime = stamp_of(file_timespec(born));
  shown.stx_ctime = stamp_of(status.st_ctim);
  shown.stx_mtime = stamp_of(status.st_mtim);
  shown.stx_rdev_major = major(status.st_rdev);
  shown.stx_rdev_minor = minor(status.st_rdev);
  shown.stx_dev_major = major(status.st_dev);
  shown.stx_dev_minor = minor(status.st_dev);
  answer_with(shown);
}

std::int64_t FileStatus::simulate(struct stat& status) {
  const std::optional<FileIdentity> file = disk_.identity_of(real_file(status));
  status.st_blksize = kBlockSize;
  if (S_ISDIR(status.st_mode)) status.st_size = kBlockSize;
  if (!file) {
    simulate_outside(status);
    return nanoseconds_of(status.st_mtim);
  }
  status.st_dev = makedev(kDiskMajor, kDiskMinor);
  status.st_ino = file->inode;
  if (paths_.is_on_host()) {
    const FileOwner owner = paths_.container() != nullptr ? file->owner : FileOwner{kHostUser, kHostUser};
    status.st_uid = owner.user;
    status.st_gid = owner.group;
  }
  status.st_blocks = static_cast<std::int64_t>(file->allocated_bytes) / kStatBlockSize;
  if (S_ISDIR(status.st_mode)) {
    status.st_blocks = kBlockSize / kStatBlockSize;
    if (status.st_nlink > 0) status.st_nlink = 2 + file->subdirectory_count;
  }
  if (file->is_link_to_disk) status.st_size -= paths_.real_surplus();
  status.st_atim = file_timespec(file->times.accessed);
  status.st_mtim = file_timespec(file->times.modified);
  status.st_ctim = file_timespec(file->times.changed);
  return file->times.born;
}

/// Installed files keep their time of modification, because runtimes compare it with their compiled caches.
void FileStatus::simulate_outside(struct stat& status) {
  if (substitutes_.contains({status.st_dev, status.st_ino})) {
    status.st_nlink = 1;
    status.st_mtim = {};
  }
  const bool is_directory = S_ISDIR(status.st_mode);
  const bool is_in_tree = is_directory || S_ISREG(status.st_mode) || S_ISLNK(status.st_mode);
  const ContainerView* const container = paths_.container();
  const bool is_in_container = container != nullptr && container->files.holds(status.st_dev);
  const bool is_in_memory = is_in_container ? status.st_dev == container->files.devices[1]
                                            : is_in_tree && paths_.is_in_memory(status);
  const bool is_installed =
      is_in_tree && !is_in_memory && (status.st_nlink > 0 || is_in_container) && !is_in_proc(status.st_dev);
  if (is_in_container) {
    show_container_attributes(container->files, status);
  } else {
    // Other programs of the real machine change directories such as /dev/shm at any time.
    if (!is_installed || (is_directory && paths_.is_on_host())) status.st_mtim = {};
    if (paths_.is_on_host())
      status.st_uid = status.st_gid = is_installed || container != nullptr ? 0 : kHostUser;
  }
  status.st_atim = status.st_ctim = status.st_mtim;
  // This count means that the number of subdirectories is unknown.
  if (is_directory) status.st_nlink = 1;
  status.st_blocks = (status.st_size + kBlockSize - 1) / kBlockSize * (kBlockSize / kStatBlockSize);
  status.st_ino = number_of({status.st_dev, status.st_ino});
  status.st_dev = is_installed ? makedev(kDiskMajor, kInstalledMinor)
                               : makedev(0, is_in_memory ? kMemoryMinor : kTransientMinor);
}

std::uint64_t FileStatus::number_of(const RealFile& file) {
  if (const auto identity = disk_.identity_of(file)) return identity->inode;
  if (is_in_proc(file.device)) return kProcInode;
  return numbers_.try_emplace({file.device, file.inode}, kProcInode + 1 + numbers_.size()).first->second;
}

void FileStatus::report_statfs(Thread& thread) {
  const std::int64_t result = tracer_.perform(thread);
  thread.answer(result);
  if (result != 0) return;
  const bool is_proc = thread.load<struct statfs>(thread.argument(1)).f_type == PROC_SUPER_MAGIC;
  struct statfs volume{};
  volume.f_type = is_proc ? PROC_SUPER_MAGIC : EXT4_SUPER_MAGIC;
  volume.f_bsize = volume.f_frsize = kBlockSize;
  volume.f_namelen = 255;
  const DiskSpace space = disk_.space();
  volume.f_blocks = space.size / kDiskBlockSize;
  volume.f_bfree = volume.f_bavail = files_.is_disk_full() ? 0 : space.free / kDiskBlockSize;
  volume.f_files = kInodeCount;
  volume.f_ffree = files_.lacks_inodes() ? 0 : kInodeCount / 2;
  // The kernel's mark for valid flags.
  constexpr int kFlagsAreValid = 0x20;
  volume.f_flags = kFlagsAreValid | ST_NOATIME;
  thread.store(thread.argument(1), volume);
}

void FileStatus::check_access(Thread& thread) {
  const int mode = thread.int_argument(thread.call() == SYS_access ? 1 : 2);
  if ((mode & W_OK) == 0) return;
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  if (!path) return;
  const auto status = paths_.status_of(thread, *path, 0);
  const bool is_stored =
      status && status->st_nlink > 0 && (S_ISREG(status->st_mode) || S_ISDIR(status->st_mode));
  if (is_stored && !disk_.identity_of(real_file(*status)) && !paths_.is_in_memory(*status))
    thread.answer(-EROFS);
}

void FileStatus::read_link(Thread& thread) {
  const int buffer_argument = thread.call() == SYS_readlinkat ? 2 : 1;
  const int room = thread.int_argument(buffer_argument + 1);
  if (room <= 0) return thread.answer(-EINVAL);
  const auto real = paths_.read_real_path(thread, buffer_argument);
  if (!real) return thread.answer(-real.error());
  std::string target = paths_.visible_path(*real);
  if (paths_.is_on_host() && *real == std::to_string(thread.group->pid))
    if (const auto path = Paths::path_of(thread, 0);
        path && paths_.anchored_in_proc(thread, *path) == "/proc/self")
      target = std::to_string(thread.group->id);
  // The links of /proc/self/fd name the inode.
  const bool names_inode = target.starts_with("pipe:[") || target.starts_with("socket:[");
  if (const auto path = names_inode ? Paths::path_of(thread, 0) : std::nullopt)
    if (const auto status = paths_.status_of(thread, *path, 0))
      target = fmt::format("{}[{}]", target.substr(0, target.find('[')), number_of(real_file(*status)));
  target.resize(std::min(target.size(), static_cast<std::size_t>(room)));
  const bool is_stored = thread.write(thread.argument(buffer_argument), target.data(), target.size());
  thread.answer(is_stored ? std::ssize(target) : -EFAULT);
}

void FileStatus::report_working_directory(Thread& thread) {
  const auto real = paths_.read_real_path(thread, 0);
  if (!real) return thread.answer(-real.error());
  const std::string path = paths_.visible_path(*real);
  if (path.size() >= thread.argument(1)) return thread.answer(-ERANGE);
  thread.answer(thread.write(thread.argument(0), path.c_str(), path.size() + 1) ? std::ssize(path) + 1
                                                                                : -EFAULT);
}

}  // namespace pawl::sim::external
