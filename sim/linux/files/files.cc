#include "sim/linux/files/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "core/base/check.h"
#include "sim/linux/descriptors/transfer_call.h"
#include "sim/linux/files/container_paths.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

/// Linux writes no more in one call.
constexpr std::uint64_t kWriteSizeMax = 0x7ffff000;

/// Whether O_DIRECT works, and with which alignment, depends on the real file system. So the real file gets
/// this flag in its place, which duplicates and children share in the same way. The simulated disk keeps no
/// times of access, so the program's own use of the flag can be dropped.
constexpr int kDirectMark = O_NOATIME;
constexpr std::uint64_t kDirectAlignment = 512;

bool is_usable_data(const OpenFile& file) {
  return file.kind == OpenFile::Kind::Data && (file.flags & O_PATH) == 0;
}

bool is_writable_data(const OpenFile& file) {
  return is_usable_data(file) && (file.flags & O_ACCMODE) != O_RDONLY;
}

bool has_offset(const Tracee& thread) {
  return thread.call() == SYS_pwrite64 || thread.call() == SYS_pwritev;
}

std::uint64_t size_of_file(const Thread& thread, int descriptor) {
  return static_cast<std::uint64_t>(descriptor_status(thread, descriptor).st_size);
}

}  // namespace

bool is_aligned_write(const OpenFile& file, std::uint64_t offset, std::span<const iovec> buffers) {
  if ((file.flags & kDirectMark) == 0) return true;
  return std::ranges::all_of(buffers, [&](const iovec& buffer) {
    const auto address = reinterpret_cast<std::uint64_t>(buffer.iov_base);
    return buffer.iov_len == 0 || (offset | address | buffer.iov_len) % kDirectAlignment == 0;
  });
}

struct stat descriptor_status(const Thread& thread, int descriptor) {
  struct stat status{};
  if (fstat(thread.group->copies.of(descriptor), &status) == 0) return status;
  require_success(stat(descriptor_path(thread, descriptor).c_str(), &status) == 0, "stat");
  return status;
}

void Files::write(Thread& thread, const OpenFile& file) {
  PAWL_CHECK(file.kind == OpenFile::Kind::Data);
  // The kernel refuses the calls that are invalid.
  if (!is_writable_data(file) || (has_offset(thread) && thread.argument(3) > INT64_MAX)) return;
  std::uint64_t size = 0;
  const std::vector<iovec> buffers = buffers_of(thread);
  for (const iovec& buffer : buffers) size += std::min(buffer.iov_len, kWriteSizeMax);
  const std::uint64_t offset = (file.flags & O_APPEND) != 0 ? size_of_file(thread, thread.int_argument(0))
                               : has_offset(thread)         ? thread.argument(3)
                                                            : position_of(thread, thread.int_argument(0));
  if (!is_aligned_write(file, offset, buffers)) return thread.answer(-EINVAL);
  const std::uint64_t room =
      admit_write(has_offset(thread) ? "pwrite" : "write", file, {offset, offset + size});
  if (room == 0 && size > 0) return thread.answer(-ENOSPC);
  // O_SYNC includes this bit.
  const bool is_synchronous = (file.flags & O_DSYNC) != 0;
  if (!is_synchronous && room >= size) return;
  const std::int64_t result = room >= size ? parts_.tracer.perform(thread) : write_only(thread, room);
  parts_.disk.check_real_result(result);
  if (!is_synchronous || result <= 0) return thread.answer(result);
  if (has_disk_failed_) return fail(thread, EIO);
  const ByteRange written{offset, offset + static_cast<std::uint64_t>(result)};
  const std::uint64_t number = parts_.disk.sync_range("synchronous write", file.inode, written);
  if ((file.flags & O_SYNC) == O_SYNC) parts_.disk.sync_times(file.inode);
  await_sync(thread, number, result, {thread.int_argument(0)});
}

std::uint64_t Files::room_for(const OpenFile& file, ByteRange range) const {
  if (!is_disk_full_) return parts_.disk.room_for(file.inode, range);
  return std::min(range.end - range.begin, parts_.disk.allocated_from(file.inode, range.begin));
}

std::uint64_t Files::admit_write(std::string_view call, const OpenFile& file, ByteRange range) {
  const std::uint64_t size = range.end - range.begin;
  const std::uint64_t room = room_for(file, range);
  if (room < size) last_disk_error_ = parts_.clock.now();
  // The kernel may make the write without another stop, so its result cannot be checked.
  parts_.disk.require_real_space(room);
  parts_.disk.will_write(call, file.inode, {range.begin, range.begin + room});
  return room;
}

/// Makes the thread's write with only its first bytes.
std::int64_t Files::write_only(Thread& thread, std::uint64_t size) {
  std::vector<iovec> buffers = buffers_of(thread);
  for (iovec& buffer : buffers) size -= buffer.iov_len = std::min(buffer.iov_len, size);
  auto& place = parts_.tracer.shared().polls;
  std::memcpy(place.data(), buffers.data(), buffers.size() * sizeof(iovec));
  return parts_.tracer.inject(
      thread, has_offset(thread) ? SYS_pwritev : SYS_writev,
      {thread.argument(0), parts_.tracer.address_of(&place), buffers.size(), thread.argument(3), 0});
}

void Files::truncate(Thread& thread) {
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  const auto before = parts_.paths.status_of(thread, path.value_or(CallPath{thread.int_argument(0), ""}),
                                             path ? 0 : AT_EMPTY_PATH);
  if (!before) return;
  if (!parts_.disk.identity_of(real_file(*before))) {
    if (path && S_ISREG(before->st_mode) && !parts_.paths.is_own(*before)) parts_.paths.refuse_change(thread);
    return;
  }
  const std::int64_t result = parts_.tracer.perform(thread);
  thread.answer(result);
  if (result < 0) return;
  const std::uint64_t size = thread.argument(1);
  parts_.disk.resized(path ? "truncate" : "ftruncate", before->st_ino, size);
  if (size <= static_cast<std::uint64_t>(before->st_size))
    parts_.disk.freed(before->st_ino, {size, UINT64_MAX});
}

/// Only the simulated disk reserves space. The real file gets a hole, which costs neither time nor memory.
void Files::allocate(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  const int mode = thread.int_argument(1);
  const auto offset = static_cast<std::int64_t>(thread.argument(2));
  const auto size = static_cast<std::int64_t>(thread.argument(3));
  // The kernel refuses the calls that are invalid.
  if (!is_writable_data(file) || offset < 0 || size <= 0 || size > INT64_MAX - offset) return;
  const ByteRange range{thread.argument(2), thread.argument(2) + thread.argument(3)};
  if (mode == (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE)) {
    parts_.disk.will_write("fallocate", file.inode, range);
    return parts_.disk.freed(file.inode, range);
  }
  if (mode != 0 && mode != FALLOC_FL_KEEP_SIZE)
    return thread.decline(EOPNOTSUPP, fmt::format("fallocate({:#x})", mode));
  if (room_for(file, range) < thread.argument(3)) return fail(thread, ENOSPC);
  if (mode == 0 && range.end > size_of_file(thread, thread.int_argument(0))) {
    const std::int64_t result = parts_.tracer.inject(thread, SYS_ftruncate, {thread.argument(0), range.end});
    if (result < 0) return thread.answer(result);
    parts_.disk.resized("fallocate", file.inode, range.end);
  }
  parts_.disk.allocated(file.inode, range);
  thread.answer(0);
}

/// Where the real file system has holes depends on its kind. Linux may report a file as data throughout.
void Files::seek_data_or_hole(Thread& thread) {
  if (!is_usable_data(parts_.descriptors.find(thread, thread.int_argument(0)))) return;
  const std::uint64_t size = size_of_file(thread, thread.int_argument(0));
  if (thread.argument(1) >= size) return thread.answer(-ENXIO);
  const std::uint64_t target = thread.int_argument(2) == SEEK_DATA ? thread.argument(1) : size;
  thread.answer(parts_.tracer.inject(thread, SYS_lseek, {thread.argument(0), target, SEEK_SET}));
}

void Files::set_flags(Thread& thread) {
  const bool is_data = parts_.descriptors.find(thread, thread.int_argument(0)).kind == OpenFile::Kind::Data;
  const std::uint64_t flags = thread.argument(2) & ~std::uint64_t{is_data ? O_DIRECT | kDirectMark : 0U};
  parts_.descriptors.change_flags(thread);
  const std::int64_t result = parts_.tracer.inject(thread, SYS_fcntl, {thread.argument(0), F_SETFL, flags});
  if (result == 0 && is_data && (thread.argument(2) & O_DIRECT) != 0)
    make_direct(thread, thread.int_argument(0));
  thread.answer(result);
}

void Files::make_direct(Thread& thread, int descriptor) {
  const OpenFile file = parts_.descriptors.find(thread, descriptor);
  parts_.tracer.inject(thread, SYS_fcntl,
                       {static_cast<std::uint64_t>(descriptor), F_SETFL,
                        static_cast<std::uint64_t>(file.flags | kDirectMark)});
  parts_.descriptors.change_flags(thread);
  parts_.disk.opened_directly(file.inode);
  has_direct_files_ = true;
}

void Files::get_flags(Thread& thread) {
  if (!has_direct_files_) return;
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  if (file.kind == OpenFile::Kind::Data && (file.flags & kDirectMark) != 0)
    thread.answer((file.flags & ~(kDirectMark | O_CLOEXEC)) | O_DIRECT);
}

void Files::evict(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  const std::uint64_t offset = thread.argument(1);
  const std::uint64_t size = thread.argument(2);
  if (is_usable_data(file) && offset <= INT64_MAX && size <= INT64_MAX)
    parts_.disk.evict(file.inode, {offset, size == 0 ? UINT64_MAX : offset + size});
}

void Files::map(Thread& thread) {
  if ((thread.int_argument(3) & MAP_SHARED) == 0) return;
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(4));
  if (!is_writable_data(file)) return;
  // Programs take a file that allows this for persistent memory, and never sync it.
  if ((thread.int_argument(3) & MAP_TYPE) == MAP_SHARED_VALIDATE && (thread.int_argument(3) & MAP_SYNC) != 0)
    return thread.answer(-EOPNOTSUPP);
  if ((thread.int_argument(2) & PROT_WRITE) != 0) return parts_.mapped_writes.map(thread, file.inode);
  const std::int64_t result = parts_.tracer.perform(thread);
  const auto begin = static_cast<std::uint64_t>(result);
  if (result >= 0) read_only_mappings_.push_back({begin, begin + thread.argument(1), file.inode});
  thread.answer(result);
}

void Files::make_writable(Thread& thread) {
  for (const Mapping& mapping : read_only_mappings_)
    if (mapping.begin < thread.argument(0) + thread.argument(1) && thread.argument(0) < mapping.end)
      parts_.mapped_writes.make_writable(mapping.inode);
}

void Files::sync_file(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  if (std::error_code error; file.kind == OpenFile::Kind::Other)
    note_sync_outside_disk(
        parts_.paths.container(),
        std::filesystem::read_symlink(descriptor_path(thread, thread.int_argument(0)), error));
  if (!is_usable_data(file)) return;
  if (has_disk_failed_ || thread.group->unreported_errors.erase(thread.int_argument(0)) > 0)
    return fail(thread, EIO);
  sync_files(thread, std::array{FileSync{thread.int_argument(0), file.inode, thread.call() == SYS_fsync}});
}

void Files::sync_files(Thread& thread, std::span<const FileSync> syncs) {
  if (syncs.empty()) return thread.answer(0);
  if (has_disk_failed_) return fail(thread, EIO);
  std::uint64_t number = kNothingToSync;
  std::vector<int> descriptors;
  for (const FileSync& each : syncs) {
    descriptors.push_back(each.descriptor);
    const std::uint64_t started = parts_.disk.sync(each.inode);
    if (started != kNothingToSync && each.has_times) parts_.disk.sync_times(each.inode);
    number = std::max(number, started);
  }
  await_sync(thread, number, 0, std::move(descriptors));
}

void Files::sync_all(Thread& thread) {
  if (thread.call() == SYS_syncfs) {
    const std::int64_t flags = parts_.tracer.inject(thread, SYS_fcntl, {thread.argument(0), F_GETFD});
    if (flags < 0) return thread.answer(flags);
  }
  if (has_disk_failed_) return fail(thread, EIO);
  await_sync(thread, parts_.disk.sync(std::nullopt), 0, {});
}

void Files::sync_mappings(Thread& thread) {
  if ((thread.int_argument(2) & (MS_SYNC | MS_ASYNC)) != MS_SYNC) return;
  const std::uint64_t begin = thread.argument(0);
  const std::uint64_t end = begin + thread.argument(1);
  // Without MS_SYNC the kernel only checks the arguments.
  const std::int64_t result = parts_.tracer.inject(
      thread, SYS_msync, {begin, thread.argument(1), thread.argument(2) & ~std::uint64_t{MS_SYNC}});
  if (result == -EINVAL) return thread.answer(result);
  std::optional<std::uint64_t> number;
  for (const MemoryRegion& region : memory_map_of(thread.tid)) {
    const ByteRange addresses{std::max(begin, region.begin), std::min(end, region.end)};
    if (addresses.begin >= addresses.end || !region.permissions.ends_with('s')) continue;
    note_sync_outside_disk(parts_.paths.container(), region.path);
    if (!parts_.descriptors.is_data(region.path)) continue;
    if (has_disk_failed_) return fail(thread, EIO);
    number = parts_.disk.sync_range(
        "msync", region.inode,
        {region.offset + (addresses.begin - region.begin), region.offset + (addresses.end - region.begin)});
  }
  number ? await_sync(thread, *number, result, {}) : thread.answer(result);
}

void Files::await_sync(Thread& thread, std::uint64_t number, std::int64_t result,
                       std::vector<int> descriptors) {
  if (number == kNothingToSync) return thread.answer(result);
  parts_.clock.begin_wait(thread, Wait::Sync, kForever);
  thread.sync_number = number;
  thread.sync_result = result;
  thread.sync_descriptors = std::move(descriptors);
}

void Files::fail(Thread& thread, int error) {
  last_disk_error_ = parts_.clock.now();
  thread.answer(-error);
}

void Files::finish_syncs(std::uint64_t number) {
  for (Thread& thread : parts_.threads.alert())
    if (thread.wait == Wait::Sync && thread.sync_number <= number) thread.answer(thread.sync_result);
}

void Files::fail_disk() {
  has_disk_failed_ = true;
  fail_syncs({});
}

/// Linux reports the failure once through each descriptor that has the file open.
void Files::fail_syncs(std::span<const std::uint64_t> inodes) {
  for (Thread& thread : parts_.threads) {
    if (inodes.empty() || thread.tid != thread.group->pid) continue;
    std::error_code error;
    for (const auto& link :
         std::filesystem::directory_iterator(fmt::format("/proc/{}/fd", thread.tid), error)) {
      const int descriptor = std::stoi(link.path().filename());
      const OpenFile file = parts_.descriptors.find(thread, descriptor);
      if (is_usable_data(file) && std::ranges::count(inodes, file.inode) > 0)
        thread.group->unreported_errors.insert(descriptor);
    }
  }
  for (Thread& thread : parts_.threads) {
    if (thread.wait != Wait::Sync) continue;
    for (const int descriptor : thread.sync_descriptors) thread.group->unreported_errors.erase(descriptor);
    fail(thread, EIO);
  }
}

}  // namespace pawl::sim::external
