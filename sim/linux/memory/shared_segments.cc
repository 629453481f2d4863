#include "sim/linux/memory/shared_segments.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>

#include "sim/linux/machine/machine.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

constexpr const char* kSegmentName = "pawl-segment";
/// Each takes a descriptor of the supervisor.
constexpr std::size_t kSegmentsMax = 256;
constexpr std::uint64_t kSegmentAlignment = 4096;

bool is_start_of(const MemoryRegion& region, const SharedSegment& segment) {
  return region.inode == segment.inode && region.offset == 0 && region.path.contains(kSegmentName);
}

}  // namespace

ipc_perm ipc_permissions(key_t key, int mode) {
  ipc_perm permissions{};
  permissions.__key = key;
  permissions.uid = permissions.gid = permissions.cuid = permissions.cgid = kHostUser;
  permissions.mode = static_cast<mode_t>(mode);
  return permissions;
}

void SharedSegments::get(Thread& thread) {
  const std::uint64_t size = thread.argument(1);
  if (answers_ipc_lookup(thread, ipc_.segments, [&](const SharedSegment& each) { return size <= each.size; }))
    return;
  free_removed();
  if (size == 0) return thread.answer(-EINVAL);
  // No huge pages are reserved, as on most machines.
  if (size > kHostMemory || (thread.int_argument(2) & SHM_HUGETLB) != 0) return thread.answer(-ENOMEM);
  if (ipc_.segments.size() >= kSegmentsMax) return thread.decline(ENOSPC, "more than 256 System V segments");
  FileDescriptor file(memfd_create(kSegmentName, MFD_CLOEXEC));
  struct stat status{};
  require_success(ftruncate(file.get(), static_cast<off_t>(size)) == 0 && fstat(file.get(), &status) == 0,
                  "memfd_create");
  ipc_.segments[++ipc_.last_id] = {.key = thread.int_argument(0),
                                   .size = size,
                                   .mode = thread.int_argument(2) & ACCESSPERMS,
                                   .creator_id = thread.group->id,
                                   .file = std::move(file),
                                   .inode = status.st_ino};
  thread.answer(ipc_.last_id);
}

SharedSegment* SharedSegments::named_segment(Thread& thread) {
  free_removed();
  if (const auto found = ipc_.segments.find(thread.int_argument(0)); found != ipc_.segments.end())
    return &found->second;
  thread.answer(-EINVAL);
  return nullptr;
}

void SharedSegments::attach(Thread& thread, const SharedSegment& segment) {
  const int flags = thread.int_argument(2);
  const std::uint64_t address =
      thread.argument(1) & ((flags & SHM_RND) != 0 ? -kSegmentAlignment : UINT64_MAX);
  const int protection =
      PROT_READ | ((flags & SHM_RDONLY) != 0 ? 0 : PROT_WRITE) | ((flags & SHM_EXEC) != 0 ? PROT_EXEC : 0);
  const int placement = address == 0 ? 0 : (flags & SHM_REMAP) != 0 ? MAP_FIXED : MAP_FIXED_NOREPLACE;
  const std::int64_t file = tracer_.open_own_file(thread, segment.file.get(), O_RDWR);
  if (file < 0) return thread.answer(file);
  const std::int64_t result = tracer_.inject(
      thread, SYS_mmap,
      {address, segment.size, static_cast<std::uint64_t>(protection),
       static_cast<std::uint64_t>(MAP_SHARED | placement), static_cast<std::uint64_t>(file), 0});
  tracer_.inject(thread, SYS_close, {static_cast<std::uint64_t>(file)});
  thread.answer(result == -EEXIST ? -EINVAL : result);
}

void SharedSegments::detach(Thread& thread) {
  for (const MemoryRegion& region : memory_map_of(thread.tid)) {
    for (const auto& [id, segment] : ipc_.segments) {
      if (region.begin != thread.argument(0) || !is_start_of(region, segment)) continue;
      thread.answer(tracer_.inject(thread, SYS_munmap, {region.begin, segment.size}));
      return free_removed();
    }
  }
  thread.answer(-EINVAL);
}

void SharedSegments::report(Thread& thread, const SharedSegment& segment) {
  shmid_ds status{};
  status.shm_perm = ipc_permissions(segment.key, segment.mode | (segment.is_removed ? SHM_DEST : 0));
  status.shm_segsz = segment.size;
  status.shm_cpid = segment.creator_id;
  status.shm_nattch = attachment_count(segment);
  thread.answer(thread.write(thread.argument(2), &status, sizeof status) ? 0 : -EFAULT);
}

void SharedSegments::set_mode(Thread& thread, SharedSegment& segment) {
  segment.mode = static_cast<int>(thread.load<ipc_perm>(thread.argument(2)).mode & ACCESSPERMS);
  thread.answer(0);
}

void SharedSegments::remove(Thread& thread, SharedSegment& segment) {
  segment.key = IPC_PRIVATE;
  segment.is_removed = true;
  free_removed();
  thread.answer(0);
}

/// The mappings are the truth, because fork, execve and exit change them too.
std::uint64_t SharedSegments::attachment_count(const SharedSegment& segment) {
  std::uint64_t count = 0;
  for (const Group& process : threads_.groups())
    for (const MemoryRegion& region : memory_map_of(process.pid))
      count += is_start_of(region, segment) ? 1 : 0;
  return count;
}

void SharedSegments::free_removed() {
  std::erase_if(ipc_.segments, [&](const auto& each) {
    return each.second.is_removed && attachment_count(each.second) == 0;
  });
}

}  // namespace pawl::sim::external
