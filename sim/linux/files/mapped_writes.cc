#include "sim/linux/files/mapped_writes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/userfaultfd.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>
#include <tuple>
#include <utility>

#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

// The interface of Linux 6.7, which the headers of Debian 12 lack.
constexpr std::uint64_t kAsynchronousProtection = 1U << 15U;
constexpr std::uint64_t kProtectAgain = 1;
constexpr std::uint64_t kFailIfUnwatched = 2;
constexpr std::uint64_t kPageIsWritten = 2;
struct PageRun {
  std::uint64_t begin;
  std::uint64_t end;
  std::uint64_t categories;
};
struct PageScan {
  std::uint64_t size = sizeof(PageScan);
  std::uint64_t flags = kProtectAgain | kFailIfUnwatched;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  std::uint64_t reached = 0;
  PageRun* runs = nullptr;
  std::uint64_t run_count = 0;
  std::uint64_t pages_max = 0;
  std::uint64_t inverted = 0;
  std::uint64_t required = kPageIsWritten;
  std::uint64_t any_of = 0;
  std::uint64_t returned = kPageIsWritten;
};
constexpr unsigned long kScanPages = _IOWR('f', 16, PageScan);

/// The page tables of a watched mapping take 1/512 of its size, even where the file is sparse.
constexpr std::uint64_t kWatchedSizeMax = std::uint64_t{16} << 30U;

ByteRange addresses_of(const Thread& thread) {
  return blocks_around({thread.argument(0), thread.argument(0) + thread.argument(1)});
}

}  // namespace

MappedWrites::MappedWrites(ProcessDisk& disk, Tracer& tracer, ThreadTable& threads)
    : disk_(disk), tracer_(tracer), threads_(threads) {
  disk_.add_mappers(*this);
}

MappedWrites::~MappedWrites() {
  disk_.remove_mappers(*this);
  for (Mapping& mapping : mappings_) {
    try {
      report(mapping);
    } catch (const CannotSimulate&) {
      report_all_of(mapping);
    }
  }
}

void MappedWrites::map(Thread& thread, std::uint64_t inode) {
  disk_.mapped(inode);
  inodes_.insert(inode);
  on_call(thread);
  if ((thread.int_argument(3) & MAP_FIXED) != 0) report_overlapping(thread, addresses_of(thread));
  const std::int64_t result = tracer_.perform(thread);
  thread.answer(result);
  if (result < 0) return;
  const auto begin = static_cast<std::uint64_t>(result);
  const ByteRange addresses = blocks_around({begin, begin + thread.argument(1)});
  drop_overlapping(thread, addresses);
  watch(mappings_.emplace_back(thread.group->id, begin, addresses.end, thread.argument(5), inode));
}

void MappedWrites::make_writable(std::uint64_t inode) {
  disk_.mapped(inode);
  inodes_.insert(inode);
  // The mapping may be gone again before the survey.
  disk_.may_have_written(inode, {0, UINT64_MAX});
  needs_survey_ = true;
}

void MappedWrites::unmap(Thread& thread) {
  constexpr std::uint64_t kAddressesEnd = (std::uint64_t{1} << 47U) - kDiskBlockSize;
  const ByteRange addresses = addresses_of(thread);
  // The kernel refuses the calls that are invalid.
  const bool is_valid = addresses.begin == thread.argument(0) && addresses.begin < addresses.end &&
                        addresses.end <= kAddressesEnd;
  if (is_valid && report_overlapping(thread, addresses)) drop_overlapping(thread, addresses);
}

void MappedWrites::remap(Thread& thread) {
  if (needs_survey_) survey();
  const std::uint64_t address = thread.argument(0);
  for (Mapping& mapping : mappings_) {
    if (mapping.process != thread.group->id || address < mapping.begin || address >= mapping.end) continue;
    report(mapping);
    mapping.is_watched = false;
    // The process may write and end before the survey.
    disk_.may_have_written(mapping.inode, {mapping.offset, UINT64_MAX});
    needs_survey_ = true;
  }
}

void MappedWrites::on_clone(const Thread& thread) {
  if (!thread.before_fork || (thread.argument(0) & CLONE_VM) != 0) return;
  // The child may write and end before the survey.
  for (const Mapping& mapping : mappings_) report_all_of(mapping);
  needs_survey_ |= !inodes_.empty();
}

void MappedWrites::on_exec(const Group& process) {
  watchers_.erase(process.id);
  for (const Mapping& mapping : mappings_)
    if (mapping.process == process.id) report_all_of(mapping);
  std::erase_if(mappings_, [&](const Mapping& mapping) { return mapping.process == process.id; });
}

void MappedWrites::report_writes(std::uint64_t inode) {
  for (Mapping& mapping : mappings_) {
    if (mapping.inode != inode) continue;
    report(mapping);
    needs_survey_ |= !mapping.is_watched;
  }
  if (needs_survey_ && inodes_.contains(inode)) survey();
}

/// The calls are the same on every machine, and come at the same point of a run.
void MappedWrites::add_watcher(Thread& thread) {
  Watcher& watcher = watchers_[thread.group->id];
  const std::int64_t own = tracer_.inject(thread, SYS_userfaultfd, {O_CLOEXEC | UFFD_USER_MODE_ONLY});
  if (own < 0) return;
  FileDescriptor faults(fcntl(thread.group->copies.of(static_cast<int>(own)), F_DUPFD_CLOEXEC, 0));
  thread.group->copies.forget(static_cast<std::uint32_t>(own), static_cast<std::uint32_t>(own));
  tracer_.inject(thread, SYS_close, {static_cast<std::uint64_t>(own)});
  uffdio_api api{.api = UFFD_API, .features = kAsynchronousProtection, .ioctls = 0};
  if (ioctl(faults.get(), UFFDIO_API, &api) != 0) return;
  watcher = {std::move(faults),
             FileDescriptor(open(fmt::format("/proc/{}/pagemap", thread.tid).c_str(), O_RDONLY | O_CLOEXEC))};
}

std::uint64_t MappedWrites::used_end(const Mapping& mapping) {
  const std::uint64_t size = blocks_around({0, disk_.size_of(mapping.inode)}).end;
  return std::min(mapping.end, mapping.begin + (size - std::min(size, mapping.offset)));
}

bool MappedWrites::watch(Mapping& mapping) {
  const auto watcher = watchers_.find(mapping.process);
  const std::uint64_t used = used_end(mapping) - mapping.begin;
  if (watcher == watchers_.end() || used > kWatchedSizeMax) return true;
  const int faults = watcher->second.faults.get();
  uffdio_register all{{mapping.begin, mapping.end - mapping.begin}, UFFDIO_REGISTER_MODE_WP, 0};
  uffdio_writeprotect part{{mapping.begin, used}, UFFDIO_WRITEPROTECT_MODE_WP};
  if (ioctl(faults, UFFDIO_REGISTER, &all) != 0) return errno != EPERM;
  mapping.is_watched = used == 0 || ioctl(faults, UFFDIO_WRITEPROTECT, &part) == 0;
  return true;
}

void MappedWrites::report(Mapping& mapping) {
  mapping.is_watched = mapping.is_watched && report_written_pages(mapping);
  if (!mapping.is_watched) report_all_of(mapping);
}

/// False if the mapping is no longer what it was.
bool MappedWrites::report_written_pages(const Mapping& mapping) {
  const auto watcher = watchers_.find(mapping.process);
  const Group* const process = threads_.find_process(mapping.process);
  if (watcher == watchers_.end() || process == nullptr || process->has_ended) return false;
  std::array<PageRun, 512> runs;
  PageScan scan{
      .begin = mapping.begin, .end = used_end(mapping), .runs = runs.data(), .run_count = runs.size()};
  if (scan.end - scan.begin > kWatchedSizeMax) return false;
  for (; scan.begin < scan.end; scan.begin = scan.reached) {
    const int count = ioctl(watcher->second.pages.get(), kScanPages, &scan);
    if (count < 0 || scan.reached <= scan.begin) return false;
    for (const PageRun& run : std::span(runs).first(static_cast<std::size_t>(count)))
      disk_.may_have_written(mapping.inode, {mapping.offset + (run.begin - mapping.begin),
                                             mapping.offset + (run.end - mapping.begin)});
  }
  return true;
}

void MappedWrites::report_all_of(const Mapping& mapping) {
  disk_.may_have_written(mapping.inode, {mapping.offset, mapping.offset + (mapping.end - mapping.begin)});
}

bool MappedWrites::report_overlapping(const Thread& thread, ByteRange addresses) {
  if (needs_survey_) survey();
  bool is_found = false;
  for (Mapping& mapping : mappings_) {
    if (mapping.process != thread.group->id || mapping.end <= addresses.begin ||
        addresses.end <= mapping.begin)
      continue;
    report(mapping);
    is_found = true;
  }
  return is_found;
}

/// What is left of a mapping stays watched.
void MappedWrites::drop_overlapping(const Thread& thread, ByteRange addresses) {
  for (const Mapping& mapping : std::exchange(mappings_, {})) {
    if (mapping.process != thread.group->id || mapping.end <= addresses.begin ||
        addresses.end <= mapping.begin) {
      mappings_.push_back(mapping);
      continue;
    }
    if (mapping.begin < addresses.begin) mappings_.emplace_back(mapping).end = addresses.begin;
    if (mapping.end <= addresses.end) continue;
    mappings_.emplace_back(mapping).begin = addresses.end;
    mappings_.back().offset += addresses.end - mapping.begin;
  }
}

/// Reads the real mappings. One that is new may have been written anywhere.
void MappedWrites::survey() {
  std::vector<Mapping> before = std::exchange(mappings_, {});
  for (Mapping& mapping : before) report(mapping);
  for (const Group& process : threads_.groups()) {
    for (const MemoryRegion& region : memory_map_of(process.pid)) {
      if (!region.permissions.ends_with('s') || !inodes_.contains(region.inode)) continue;
      Mapping found{process.id, region.begin, region.end, region.offset, region.inode};
      found.is_watched = std::ranges::any_of(before, [&](const Mapping& old) {
        return old.is_watched &&
               std::tie(old.process, old.begin, old.end, old.offset, old.inode) ==
                   std::tie(found.process, found.begin, found.end, found.offset, found.inode);
      });
      if (!found.is_watched) {
        if (!watch(found) && region.permissions[1] != 'w') continue;
        report_all_of(found);
      }
      mappings_.push_back(found);
    }
  }
  std::erase_if(watchers_, [&](const auto& each) { return threads_.find(each.first) == nullptr; });
  needs_survey_ = false;
}

}  // namespace pawl::sim::external
