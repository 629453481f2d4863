// The rows of call_table.h for files and paths.

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"

namespace pawl::sim::external {
namespace {

/// As handler(), for a call that may take paths.
template <auto method>
void path_handler(Kernel& kernel, Thread& thread) {
  if (kernel.system_files.handle(thread)) return;
  kernel.paths.with_real_paths(thread, [&] { handler<method>(kernel, thread); });
}

void handle_open(Kernel& kernel, Thread& thread) {
  if (!kernel.pipes.open(thread)) path_handler<&FileNames::open>(kernel, thread);
}

void handle_node(Kernel& kernel, Thread& thread) {
  kernel.ipc.has_named_pipes |= S_ISFIFO(thread.argument(thread.call() == SYS_mknodat ? 2 : 1));
  path_handler<&FileNames::make_node>(kernel, thread);
}

void handle_directory_change(Kernel& kernel, Thread& thread) {
  kernel.paths.with_real_paths(thread, [] {});
}

void handle_file_mapping(Kernel& kernel, Thread& thread) {
  if (!kernel.instructions.handle(thread)) kernel.files.map(thread);
}

std::vector<CallRow> name_rows() {
  return {
      simulated({"open openat creat"}, handle_open, "old_name_calls opening",
                "Only files on the simulated disk can be opened for writing. O_DIRECT makes "
                "nothing durable, and its writes must be aligned to 512 bytes. O_TMPFILE fails, as on some "
                "file systems."),
      simulated({"unlink unlinkat rmdir symlink symlinkat"}, path_handler<&FileNames::change>,
                "old_name_calls names_in_a_directory", "The change is durable only after a sync."),
      simulated({"mkdir mkdirat"}, path_handler<&FileNames::make_directory>,
                "old_name_calls names_in_a_directory", "Fails on a full disk."),
      simulated({"mknod mknodat"}, handle_node, "nodes named_pipes",
                "Makes plain files and sockets, and on a host named pipes. Devices fail with EPERM."),
      simulated({"rename renameat renameat2"}, path_handler<&FileNames::rename>,
                "old_name_calls names_in_a_directory",
                "Atomic, also in a power cut. The simulated disk is a device of its own."),
      simulated({"link linkat"}, path_handler<&FileNames::link>, "old_name_calls names_in_a_directory",
                "The change is durable only after a sync."),
      simulated({"chdir"}, handle_directory_change, "working_directory", "Follows the simulated paths."),
      passed_on({"fchdir umask"}, "working_directory modes", "Concerns only the process."),
      simulated({"getcwd"}, handler<&FileStatus::report_working_directory>, "working_directory",
                "Never shows the real place of the simulated disk."),
      simulated({"readlink readlinkat"}, path_handler<&FileStatus::read_link>,
                "absolute_links names_in_a_directory", "Never shows the real place of the simulated disk."),
      simulated({"getdents getdents64"}, handler<&Listings::list>, "listings", "The seed decides the order."),
      refused({"openat2 fchmodat2 name_to_handle_at"}, ENOSYS, "Programs fall back to older calls."),
      simulated({"inotify_init inotify_init1"}, handler<&FileWatches::create>, "watches",
                "Reads wait in simulated time."),
      simulated({"inotify_add_watch"}, path_handler<&FileWatches::add>, "watches",
                "Reports changes of the simulated disk, but no reading. `IN_DELETE_SELF` comes once the "
                "deletion is durable."),
      simulated(
          {"inotify_rm_watch"}, [](Kernel& kernel, Thread&) { kernel.threads.note_io(); }, "watches",
          "Queues `IN_IGNORED`."),
  };
}

std::vector<CallRow> attribute_rows() {
  return {
      simulated(
          {"stat fstat lstat newfstatat"}, path_handler<&FileStatus::report_stat>, "status",
          "Devices, inode numbers, block counts and times are simulated. Installed files keep their time "
          "of modification, which runtimes compare with their caches."),
      simulated({"statx"}, path_handler<&FileStatus::report_statx>, "status",
                "As stat, with the time of birth."),
      simulated({"statfs fstatfs"}, path_handler<&FileStatus::report_statfs>, "volume",
                "An ext4 of 64 GiB or `disk_mb`, mounted with noatime. Nothing is free during FULL_DISK."),
      simulated({"access faccessat faccessat2"}, path_handler<&FileStatus::check_access>, "modes",
                "Only the simulated disk is writable."),
      simulated({"chmod fchmod fchmodat"}, path_handler<&FileAttributes::set_mode>, "modes",
                "Durable at once."),
      simulated({"utime utimes futimesat utimensat"}, path_handler<&FileAttributes::set_times>, "set_times",
                "Durable at once."),
      simulated({"chown fchown lchown fchownat"}, path_handler<&FileAttributes::set_owner>, "owners",
                "In an image, programs see the new owner, which is durable at once. Elsewhere on a host the "
                "owner stays, because all its programs run as one user."),
      refused({"getxattr lgetxattr fgetxattr listxattr llistxattr flistxattr setxattr lsetxattr fsetxattr "
               "removexattr lremovexattr fremovexattr"},
              EOPNOTSUPP, "As on a file system without extended attributes."),
  };
}

std::vector<CallRow> content_rows() {
  constexpr CallHandler kSeek = handler<&Files::seek_data_or_hole>;
  constexpr const char* kMovesOffset = "Moves only the offset.";
  return {
      passed_on({"pread64 preadv"}, "reading", "Never waits."),
      passed_on({"lseek", "SEEK_SET", {{2, SEEK_SET}}}, "reading", kMovesOffset),
      passed_on({"lseek", "SEEK_CUR", {{2, SEEK_CUR}}}, "reading", kMovesOffset),
      passed_on({"lseek", "SEEK_END", {{2, SEEK_END}}}, "reading", kMovesOffset),
      simulated({"lseek", "SEEK_DATA", {{2, SEEK_DATA}}}, kSeek, "holes",
                "A file is data throughout, as on some file systems."),
      simulated({"lseek", "SEEK_HOLE", {{2, SEEK_HOLE}}}, kSeek, "holes", "The only hole is at the end."),
      simulated({"truncate ftruncate"}, path_handler<&Files::truncate>, "sizes",
                "The size is durable only after a sync."),
      simulated({"fallocate"}, handler<&Files::allocate>, "sizes",
                "Reserves space, which can be written on a full disk, or punches a hole. Other modes fail."),
      simulated({"fsync fdatasync"}, handler<&Files::sync_file>, "syncs",
                "Waits for the simulated disk, unless there is nothing to make durable."),
      simulated({"sync syncfs"}, handler<&Files::sync_all>, "syncs", "Waits for the simulated disk."),
      simulated({"msync"}, handler<&Files::sync_mappings>, "syncs",
                "With MS_SYNC, makes the pages of that range durable, and no others."),
      simulated({"fadvise64", "POSIX_FADV_DONTNEED", {{3, POSIX_FADV_DONTNEED}}}, handler<&Files::evict>,
                "eviction", "Evicts the pages that a failed sync has left in the cache."),
      passed_on({"fadvise64 readahead sync_file_range"}, "reading",
                "Hints to the page cache. As on Linux, they make nothing durable."),
      simulated({"fcntl", "F_SETFL with O_DIRECT", {{1, F_SETFL}, {2, O_DIRECT, O_DIRECT}}},
                handler<&Files::set_flags>, "direct_writes", "As in open."),
      simulated({"fcntl", "F_SETFL with O_NOATIME", {{1, F_SETFL}, {2, O_NOATIME, O_NOATIME}}},
                handler<&Files::set_flags>, "direct_writes",
                "The flag is dropped, because the disk keeps no times of access."),
      simulated(
          {"sendfile splice copy_file_range"}, handler<&Copies::copy>, "send_files splices copy_ranges",
          "Copies the bytes as a read and a write would. The standard streams and devices give `EINVAL`."),
      simulated({"io_setup"}, handler<&AsyncIo::create>, "asynchronous_io", "The context is simulated."),
      simulated({"io_submit"}, handler<&AsyncIo::submit>, "asynchronous_io",
                "Reads, writes and syncs files before it returns, as Linux may."),
      simulated({"io_getevents"}, handler<&AsyncIo::get_events>, "asynchronous_io",
                "Waits in simulated time."),
      simulated({"io_destroy"}, handler<&AsyncIo::destroy>, "asynchronous_io",
                "Nothing is ever left to cancel."),
      refused({"preadv2 pwritev2"}, ENOSYS,
              "The C library falls back to `preadv` and `pwritev` unless there are flags."),
      refused({"ioctl", "FICLONE", {{1, FICLONE}}}, EOPNOTSUPP, "As on ext4. Programs then copy the file."),
      refused({"ioctl", "FICLONERANGE", {{1, FICLONERANGE}}}, EOPNOTSUPP, "As on ext4."),
  };
}

std::vector<CallRow> mapping_rows() {
  return {
      passed_on({"mmap", "private, without PROT_EXEC", {{2, 0, PROT_EXEC}, {3, 0, MAP_SHARED}}}, "mappings",
                "Cannot change the file."),
      passed_on({"mmap", "MAP_ANONYMOUS", {{3, MAP_ANONYMOUS, MAP_ANONYMOUS}}}, "syncs", "Maps no file."),
      simulated({"mmap"}, handle_file_mapping, "mappings",
                "Writes through a shared mapping change no file times, and need no space."),
      simulated({"munmap"}, handler<&MappedWrites::unmap>, "mappings",
                "What was written through the mapping stays unsynced."),
      simulated({"mremap"}, handler<&MappedWrites::remap>, "memory_calls", "As `munmap`."),
      passed_on({"mprotect", "without PROT_WRITE", {{2, 0, PROT_WRITE}}}, "syncs", "Cannot change a file."),
      simulated({"mprotect"}, handler<&Files::make_writable>, "syncs", "A shared file may become writable."),
  };
}

std::vector<CallRow> lock_rows() {
  constexpr CallHandler kSet = handler<&FileLocks::set>;
  constexpr CallHandler kGet = handler<&FileLocks::get>;
  return {
      simulated({"flock"}, kSet, "whole_file_locks", "Waits in simulated time."),
      simulated({"fcntl", "F_GETLK", {{1, F_GETLK}}}, kGet, "process_locks",
                "Gives the simulated ID of the holder."),
      simulated({"fcntl", "F_SETLK", {{1, F_SETLK}}}, kSet, "process_locks", "Wakes the waiters."),
      simulated({"fcntl", "F_SETLKW", {{1, F_SETLKW}}}, kSet, "process_locks",
                "Waits in simulated time, and detects deadlocks."),
      simulated({"fcntl", "F_OFD_GETLK", {{1, F_OFD_GETLK}}}, kGet, "open_file_locks",
                "Gives the simulated ID of the holder."),
      simulated({"fcntl", "F_OFD_SETLK", {{1, F_OFD_SETLK}}}, kSet, "open_file_locks", "Wakes the waiters."),
      simulated({"fcntl", "F_OFD_SETLKW", {{1, F_OFD_SETLKW}}}, kSet, "open_file_locks",
                "Waits in simulated time."),
  };
}

}  // namespace

CallSection file_rows() {
  CallSection section{"Files", {}};
  for (const auto& rows : {name_rows(), attribute_rows(), content_rows(), mapping_rows(), lock_rows()})
    section.rows.insert(section.rows.end(), rows.begin(), rows.end());
  return section;
}

}  // namespace pawl::sim::external
