#include "sim/linux/files/file_names.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "sim/linux/call_table.h"
#include "sim/linux/files/container_paths.h"

namespace pawl::sim::external {
namespace {

/// Writing to it changes nothing on the real machine.
bool is_harmless_device(const struct stat& status) {
  // null, zero, full, random and urandom.
  constexpr std::array kMemoryDevices{3U, 5U, 7U, 8U, 9U};
  return S_ISCHR(status.st_mode) && major(status.st_rdev) == 1 &&
         std::ranges::count(kMemoryDevices, minor(status.st_rdev)) > 0;
}

bool makes_file(std::int64_t call) {
  return call == SYS_mkdir || call == SYS_mkdirat || call == SYS_mknod || call == SYS_mknodat ||
         call == SYS_symlink || call == SYS_symlinkat;
}

}  // namespace

void FileNames::open(Thread& thread) {
  const bool is_creat = thread.call() == SYS_creat;
  const int flags_argument = thread.call() == SYS_openat ? 2 : 1;
  const int flags = is_creat ? O_WRONLY | O_CREAT | O_TRUNC : thread.int_argument(flags_argument);
  if ((flags & O_PATH) != 0) return;
  // A file without a name could not be found for a sync. Programs expect some file systems to refuse it.
  if ((flags & O_TMPFILE) == O_TMPFILE) return thread.decline(EOPNOTSUPP, "O_TMPFILE");
  const bool writes = (flags & (O_ACCMODE | O_CREAT | O_TRUNC)) != 0;
  bool is_new = false;
  if (writes)
    if (const int error = refusal_to_write(thread, flags, is_new); error != 0)
      return error == EROFS    ? paths_.refuse_change(thread)
             : error == ENOSPC ? files_.fail(thread, error)
                               : thread.answer(-error);
  const bool needs_attributes = writes && paths_.container() != nullptr;
  if ((flags & (O_CREAT | O_TRUNC | O_DIRECT | O_NOATIME)) == 0 && !needs_attributes) return;
  // Files::make_direct stands in for the one flag, and needs the other.
  const std::uint64_t argument = thread.argument(flags_argument);
  if (!is_creat) thread.set_argument(flags_argument, argument & ~std::uint64_t{O_DIRECT | O_NOATIME});
  const std::int64_t result = tracer_.perform(thread);
  thread.set_argument(flags_argument, argument);
  disk_.check_real_result(result);
  const auto descriptor = static_cast<int>(result);
  if (result >= 0 && descriptors_.find(thread, descriptor).kind == OpenFile::Kind::Data) {
    note_opened(thread, descriptor, flags);
    if ((flags & O_DIRECT) != 0) files_.make_direct(thread, descriptor);
  }
  if (result >= 0 && needs_attributes) {
    const struct stat status = descriptor_status(thread, descriptor);
    is_new ? attributes_.on_made(thread, status) : attributes_.on_written(status);
    if ((flags & O_DSYNC) != 0)
      note_sync_outside_disk(paths_.container(),
                             std::filesystem::read_symlink(descriptor_path(thread, descriptor)));
  }
  thread.answer(result);
}

/// An errno, or 0 if the real kernel may decide. `is_new` is set if the call would make the file.
int FileNames::refusal_to_write(Thread& thread, int flags, bool& is_new) {
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  if (!path) return 0;
  const auto status = paths_.status_of(thread, *path, 0);
  if (status) {
    if (disk_.identity_of(real_file(*status)) || is_harmless_device(*status) || paths_.is_own(*status))
      return 0;
    if ((flags & O_CREAT) != 0 && (flags & O_EXCL) != 0) return EEXIST;
    return S_ISDIR(status->st_mode) ? EISDIR : EROFS;
  }
  if ((flags & O_CREAT) == 0) return 0;
  is_new = true;
  // The new file is made where a dangling link leads.
  const auto target = (flags & (O_EXCL | O_NOFOLLOW)) != 0 ? *path : paths_.follow_links(thread, *path);
  if (!target) return target.error();
  const auto parent = parent_of(thread, *target);
  if (parent && parent->is_on_disk && status.error() == ENOENT && files_.lacks_inodes()) return ENOSPC;
  return parent && !parent->is_on_disk && !parent->is_in_memory ? EROFS : 0;
}

void FileNames::note_opened(Thread& thread, int descriptor, int flags) {
  const std::string call = system_call_name(thread.call());
  const struct stat status = descriptor_status(thread, descriptor);
  if (disk_.identity_of(real_file(status))) {
    if ((flags & O_TRUNC) == 0) return;
    disk_.resized(call, status.st_ino, 0);
    return disk_.freed(status.st_ino, {0, UINT64_MAX});
  }
  // The call's own path may end in a symbolic link to the new name.
  const std::filesystem::path path =
      readable_path(paths_.container(), std::filesystem::read_symlink(descriptor_path(thread, descriptor)));
  struct stat parent{};
  require_success(stat(path.parent_path().c_str(), &parent) == 0, "stat");
  disk_.names_changed(call, std::array{NamePlace{parent.st_ino, path.filename()}});
}

void FileNames::change(Thread& thread) {
  const auto parent = parent_of(thread, 0);
  if (!parent) return thread.answer(-parent.error());
  perform(thread, std::array{*parent});
}

void FileNames::make_directory(Thread& thread) {
  const auto parent = parent_of(thread, 0);
  if (!parent) return thread.answer(-parent.error());
  if (!parent->is_on_disk || files_.is_disk_full()) {
    const std::optional<CallPath> path = Paths::path_of(thread, 0);
    if (path && paths_.status_of(thread, *path, AT_SYMLINK_NOFOLLOW)) return thread.answer(-EEXIST);
    if (parent->is_on_disk) return files_.fail(thread, ENOSPC);
  }
  perform(thread, std::array{*parent});
}

void FileNames::make_node(Thread& thread) {
  const mode_t type = static_cast<mode_t>(thread.argument(thread.call() == SYS_mknodat ? 2 : 1)) & S_IFMT;
  if (type == S_IFIFO && !paths_.is_on_host())
    thread.refuse("a node has no named pipes; real servers may have them");
  if (type == S_IFCHR || type == S_IFBLK) return thread.answer(-EPERM);
  change(thread);
}

void FileNames::rename(Thread& thread) {
  const auto from = parent_of(thread, 0);
  const auto to = parent_of(thread, 1);
  if (!from || !to) return thread.answer(from ? -to.error() : -from.error());
  if (from->is_on_disk != to->is_on_disk || from->is_in_memory != to->is_in_memory) {
    if (!to->is_on_disk && !to->is_in_memory) paths_.refuse_change(thread, 1);
    return thread.answer(-EXDEV);
  }
  // That would make a device.
  if (thread.call() == SYS_renameat2 && (thread.argument(4) & RENAME_WHITEOUT) != 0)
    return thread.decline(EINVAL, "renameat2(RENAME_WHITEOUT)");
  perform(thread, std::array{*from, *to});
}

void FileNames::link(Thread& thread) {
  const std::optional<CallPath> source = Paths::path_of(thread, 0);
  if (!source) return thread.answer(-Paths::error_of_path(thread, 0));
  const int flags = thread.call() == SYS_linkat ? thread.int_argument(4) : 0;
  const auto status = paths_.status_of(
      thread, *source,
      (flags & AT_EMPTY_PATH) | ((flags & AT_SYMLINK_FOLLOW) != 0 ? 0 : AT_SYMLINK_NOFOLLOW));
  const auto to = parent_of(thread, 1);
  if (!status || !to) return thread.answer(status ? -to.error() : -status.error());
  if (disk_.identity_of(real_file(*status)).has_value() != to->is_on_disk ||
      (!to->is_on_disk && paths_.is_in_memory(*status) != to->is_in_memory))
    return thread.answer(-EXDEV);
  perform(thread, std::array{*to});
}

/// The error is the errno with which the call must fail.
std::expected<FileNames::Parent, int> FileNames::parent_of(Thread& thread, std::size_t path_index) {
  const std::optional<CallPath> whole = Paths::path_of(thread, path_index);
  if (!whole) return std::unexpected(Paths::error_of_path(thread, path_index));
  return parent_of(thread, *whole);
}

std::expected<FileNames::Parent, int> FileNames::parent_of(Thread& thread, const CallPath& whole) {
  const std::string trimmed = whole.path.substr(0, whole.path.find_last_not_of('/') + 1);
  const std::size_t name_begin = trimmed.find_last_of('/') + 1;
  const std::string directory = trimmed.empty() ? whole.path : trimmed.substr(0, name_begin) + '.';
  const auto status = paths_.status_of(thread, {whole.directory, directory}, 0);
  if (!status) return std::unexpected(status.error());
  // The mounts of a host lie in the disk's root, and must stay.
  const bool is_on_disk = disk_.identity_of(real_file(*status)) && !paths_.holds_mounts(*status);
  return Parent{
      {status->st_ino, trimmed.substr(name_begin)}, is_on_disk, !is_on_disk && paths_.is_in_memory(*status)};
}

/// Either all parents are on the disk, or none is.
void FileNames::perform(Thread& thread, std::span<const Parent> parents) {
  const bool notes_owner = paths_.container() != nullptr && makes_file(thread.call());
  const bool is_in_memory = parents.front().is_in_memory;
  if (is_in_memory && !notes_owner) return;
  if (!is_in_memory && !parents.front().is_on_disk) return paths_.refuse_change(thread);
  const std::int64_t result = tracer_.perform(thread);
  if (!is_in_memory) disk_.check_real_result(result);
  std::vector<NamePlace> places;
  for (const Parent& parent : parents) places.push_back(parent.place);
  if (result >= 0 && !is_in_memory) disk_.names_changed(system_call_name(thread.call()), places);
  if (const auto path = result >= 0 && notes_owner ? Paths::path_of(thread, 0) : std::nullopt)
    if (const auto status = paths_.status_of(thread, *path, AT_SYMLINK_NOFOLLOW)) {
      if (S_ISFIFO(status->st_mode) && paths_.container()->files.is_shared(status->st_dev))
        thread.refuse("a directory that several hosts share cannot contain a named pipe");
      attributes_.on_made(thread, *status);
    }
  thread.answer(result);
}

}  // namespace pawl::sim::external
