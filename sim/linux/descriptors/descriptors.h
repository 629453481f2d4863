#pragma once
// What the program's descriptors lead to, and the calls that change that.

#include <cstdint>
#include <string>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/descriptors/streams.h"
#include "sim/linux/time/timers.h"

namespace pawl::sim::external {

/// The link in /proc through which the supervisor reaches a descriptor of the thread.
std::string descriptor_path(const Tracee& thread, int descriptor);
/// As that, for the directory of a call such as openat, which may be AT_FDCWD.
std::string directory_path(const Tracee& thread, int directory);
/// The file offset of the descriptor.
std::uint64_t position_of(const Thread& thread, int descriptor);

/// As F_GETFL gives them.
int flags_of(const Tracee& thread, int descriptor);

/// A file that stands for a report path is a memfd with this name and the index of the path.
inline constexpr std::string_view kReportName = "pawl-report-";

class Descriptors {
 public:
  Descriptors(const ProcessSetup& setup, ProcessDisk& disk, Tracer& tracer, ThreadTable& threads,
              const Streams& streams, Timers& timers);

  OpenFile find(Thread& thread, int descriptor);
  /// Whether the file that the kernel names so lies on the simulated disk.
  bool is_data(const std::string& path) const;

  // System calls. The kernel makes each of them afterwards.
  void close(Thread& thread);
  void close_range(Thread& thread);
  /// dup2 and dup3.
  void replace(Thread& thread);
  void change_flags(Thread& thread);

  /// The thread is about to return from its call. See held_files.h.
  void release_held_files(Thread& thread);

 private:
  OpenFile::Kind kind_of(const std::string& name) const;
  void forget(Group& group, std::uint32_t first, std::uint32_t last);

  std::string directory_;
  const NetworkedHost* host_;
  int report_path_count_;
  ProcessDisk& disk_;
  Tracer& tracer_;
  ThreadTable& threads_;
  const Streams& streams_;
  Timers& timers_;
};

/// The parts of the kernel that all calls on descriptors use.
struct IoParts {
  Tracer& tracer;
  ThreadTable& threads;
  VirtualClock& clock;
  IoWaits& waits;
  Descriptors& descriptors;
  /// It is null if the program is on no host, and so has no simulated sockets.
  const NetworkedHost* host;
};

}  // namespace pawl::sim::external
