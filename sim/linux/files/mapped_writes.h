#pragma once
// Which pages of the simulated disk's files a program has written through shared mappings. Since Linux 6.7
// the kernel can tell: a userfaultfd protects the pages, and lifts that by itself at a write. A mapping that
// is not watched in this way counts as written throughout.

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "sim/linux/disk/process_disk.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class MappedWrites final : Mappers {
 public:
  MappedWrites(ProcessDisk& disk, Tracer& tracer, ThreadTable& threads);
  ~MappedWrites() override;
  MappedWrites(const MappedWrites&) = delete;
  MappedWrites& operator=(const MappedWrites&) = delete;

  /// Makes the thread's mmap, which is shared and writable, of the file with this inode number.
  void map(Thread& thread, std::uint64_t inode);
  /// Some mapping of this file is about to become writable.
  void make_writable(std::uint64_t inode);
  // System calls.
  void unmap(Thread& thread);
  void remap(Thread& thread);

  /// Before each call is handled.
  void on_call(Thread& thread) {
    if (!inodes_.empty() && !watchers_.contains(thread.group->id)) add_watcher(thread);
  }
  /// The thread has started another, or a process.
  void on_clone(const Thread& thread);
  void on_exec(const Group& process);

 private:
  struct Mapping {
    int process = 0;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t offset = 0;
    std::uint64_t inode = 0;
    bool is_watched = false;
  };
  /// Of one address space. They are closed where the kernel lacks the feature.
  struct Watcher {
    FileDescriptor faults{};
    FileDescriptor pages{};
  };

  void report_writes(std::uint64_t inode) override;
  void add_watcher(Thread& thread);
  /// Watches it if that is possible. False if it turns out that it can never be written.
  bool watch(Mapping& mapping);
  /// The end of the part that lies within the file.
  std::uint64_t used_end(const Mapping& mapping);
  void report(Mapping& mapping);
  bool report_written_pages(const Mapping& mapping);
  void report_all_of(const Mapping& mapping);
  /// Reports the mappings of the thread's process that overlap these addresses, and returns whether any does.
  bool report_overlapping(const Thread& thread, ByteRange addresses);
  void drop_overlapping(const Thread& thread, ByteRange addresses);
  void survey();

  ProcessDisk& disk_;
  Tracer& tracer_;
  ThreadTable& threads_;
  /// Of the files that have had a writable mapping.
  std::set<std::uint64_t> inodes_;
  /// By process ID.
  std::map<int, Watcher> watchers_;
  std::vector<Mapping> mappings_;
  /// `mappings_` may differ from the real ones.
  bool needs_survey_ = false;
};

}  // namespace pawl::sim::external
