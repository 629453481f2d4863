#pragma once
// What a program learns about files: no real devices, inode numbers, block counts or free space, and real
// times only of the files outside the simulated disk.

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "sim/linux/files/files.h"

namespace pawl::sim::external {

/// Its handlers need real paths.
class FileStatus {
 public:
  FileStatus(ProcessDisk& disk, Tracer& tracer, Paths& paths, const Files& files);

  void report_stat(Thread& thread);
  void report_statx(Thread& thread);
  /// Answers a call of either family with this real status.
  void report(Thread& thread, struct stat status);
  void report_statfs(Thread& thread);
  void check_access(Thread& thread);
  void read_link(Thread& thread);
  void report_working_directory(Thread& thread);

  /// This file in memory stands for an installed one.
  void add_substitute(const struct stat& status) { substitutes_.emplace(status.st_dev, status.st_ino); }
  /// The inode number that the program sees.
  std::uint64_t number_of(const RealFile& file);
  bool is_in_proc(std::uint64_t device) const { return device == proc_device_; }

 private:
  /// Returns when the file was made.
  std::int64_t simulate(struct stat& status);
  void simulate_outside(struct stat& status);

  ProcessDisk& disk_;
  Tracer& tracer_;
  Paths& paths_;
  const Files& files_;
  std::uint64_t proc_device_ = 0;
  std::set<std::pair<std::uint64_t, std::uint64_t>> substitutes_;
  /// By real device and inode. Files outside the disk are numbered in the order in which they are seen.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> numbers_;
};

}  // namespace pawl::sim::external
