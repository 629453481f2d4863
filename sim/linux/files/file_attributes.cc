#include "sim/linux/files/file_attributes.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <utime.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "sim/linux/files/container_paths.h"

namespace pawl::sim::external {
namespace {

/// The kernel refuses invalid fractions. Times may be negative, and are cut off as on any file system.
std::int64_t file_time(std::int64_t seconds, std::int64_t fraction, std::int64_t unit) {
  constexpr std::int64_t kSecondsMax = INT64_MAX / kSecond - 1;
  return std::clamp(seconds, -kSecondsMax, kSecondsMax) * kSecond +
         std::clamp<std::int64_t>(fraction, 0, kSecond / unit) * unit;
}

std::optional<std::int64_t> file_time(const timespec& time) {
  if (time.tv_nsec == UTIME_OMIT) return std::nullopt;
  return time.tv_nsec == UTIME_NOW ? TimeChange::kNow : file_time(time.tv_sec, time.tv_nsec, 1);
}

TimeChange requested_times(const Thread& thread) {
  const std::int64_t call = thread.call();
  const std::uint64_t address = thread.argument(call == SYS_utime || call == SYS_utimes ? 1 : 2);
  if (address == 0) return {TimeChange::kNow, TimeChange::kNow};
  if (call == SYS_utime) {
    const auto times = thread.load<utimbuf>(address);
    return {file_time(times.actime, 0, 1), file_time(times.modtime, 0, 1)};
  }
  if (call == SYS_utimensat) {
    const auto times = thread.load<std::array<timespec, 2>>(address);
    return {file_time(times[0]), file_time(times[1])};
  }
  const auto times = thread.load<std::array<timeval, 2>>(address);
  return {file_time(times[0].tv_sec, times[0].tv_usec, kMicrosecond),
          file_time(times[1].tv_sec, times[1].tv_usec, kMicrosecond)};
}

int lookup_flags(const Thread& thread) {
  if (thread.call() == SYS_lchown) return AT_SYMLINK_NOFOLLOW;
  const int flags = thread.call() == SYS_fchownat    ? thread.int_argument(4)
                    : thread.call() == SYS_utimensat ? thread.int_argument(3)
                                                     : 0;
  return flags & (AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH);
}

}  // namespace

void FileAttributes::set_times(Thread& thread) {
  const TimeChange times = requested_times(thread);
  if (times.accessed || times.modified) change(thread, times);
}

void FileAttributes::set_owner(Thread& thread) {
  if (!paths_.is_on_host()) return change(thread, {});
  // A networked host has one user, who is not the real one.
  const std::int64_t call = thread.call();
  const auto target = target_of(thread);
  if (target && disk_.identity_of(real_file(*target))) disk_.attributes_changed(target->st_ino, {});
  thread.answer(target ? 0 : -target.error());
  if (!target || paths_.container() == nullptr) return;
  const FileOwner old = owner_of(*target);
  const auto id_or = [&](int argument, std::uint32_t otherwise) {
    const auto id = static_cast<std::uint32_t>(thread.argument(argument + (call == SYS_fchownat ? 1 : 0)));
    return id == UINT32_MAX ? otherwise : id;
  };
  note_owner(*target, {id_or(1, old.user), id_or(2, old.group)});
}

FileOwner FileAttributes::owner_of(struct stat status) const {
  if (const auto file = disk_.identity_of(real_file(status))) return file->owner;
  show_container_attributes(paths_.container()->files, status);
  return {status.st_uid, status.st_gid};
}

void FileAttributes::note_owner(const struct stat& status, FileOwner owner) {
  if (disk_.identity_of(real_file(status)))
    disk_.set_owner(status.st_ino, owner);
  else if (paths_.is_in_memory(status))
    paths_.container()->files.attributes_on(status.st_dev)[{status.st_dev, status.st_ino}].owner = owner;
}

void FileAttributes::note_modified(const struct stat& status, std::int64_t time) {
  if (paths_.container() != nullptr && paths_.is_in_memory(status))
    paths_.container()->files.attributes_on(status.st_dev)[{status.st_dev, status.st_ino}].modified =
        time == TimeChange::kNow ? clock_.wall_time() : time;
}

void FileAttributes::on_made(const Thread& thread, const struct stat& status) {
  note_owner(status, thread.group->user.effective());
  note_modified(status, TimeChange::kNow);
}

std::expected<struct stat, int> FileAttributes::target_of(Thread& thread) {
  if (const std::optional<CallPath> path = Paths::path_of(thread, 0))
    return paths_.status_of(thread, *path, lookup_flags(thread));
  const std::int64_t call = thread.call();
  const bool has_null_path = (call == SYS_utimensat || call == SYS_futimesat) && thread.argument(1) == 0;
  if (call != SYS_fchmod && call != SYS_fchown && !has_null_path)
    return std::unexpected(Paths::error_of_path(thread, 0));
  if (thread.int_argument(0) < 0) return std::unexpected(EBADF);
  return paths_.status_of(thread, {thread.int_argument(0), ""}, AT_EMPTY_PATH);
}

void FileAttributes::change(Thread& thread, const TimeChange& times) {
  const auto target = target_of(thread);
  if (!target) return thread.answer(-target.error());
  if (!disk_.identity_of(real_file(*target))) {
    if (!paths_.is_own(*target)) return thread.answer(-EROFS);
    if (times.modified) note_modified(*target, *times.modified);
    return;
  }
  const std::int64_t result = tracer_.perform(thread);
  if (result == 0) disk_.attributes_changed(target->st_ino, times);
  thread.answer(result);
}

}  // namespace pawl::sim::external
