#pragma once
// Calls that set the mode, the owner or the times of a file.

#include "sim/linux/files/files.h"

namespace pawl::sim::external {

/// Its handlers need real paths.
class FileAttributes {
 public:
  FileAttributes(ProcessDisk& disk, Tracer& tracer, const VirtualClock& clock, Paths& paths)
      : disk_(disk), tracer_(tracer), clock_(clock), paths_(paths) {}

  void set_mode(Thread& thread) { change(thread, {}); }
  void set_times(Thread& thread);
  void set_owner(Thread& thread);

  // Only in a container, whose real files all have one owner and real times.
  /// The thread has just made this file.
  void on_made(const Thread& thread, const struct stat& status);
  /// It has opened this one for writing.
  void on_written(const struct stat& status) { note_modified(status, TimeChange::kNow); }

 private:
  void note_owner(const struct stat& status, FileOwner owner);
  void note_modified(const struct stat& status, std::int64_t time);
  FileOwner owner_of(struct stat status) const;
  std::expected<struct stat, int> target_of(Thread& thread);
  void change(Thread& thread, const TimeChange& times);

  ProcessDisk& disk_;
  Tracer& tracer_;
  const VirtualClock& clock_;
  Paths& paths_;
};

}  // namespace pawl::sim::external
