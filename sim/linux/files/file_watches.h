#pragma once
// inotify. The real kernel watches the real files of the simulated disk. It queues each event during the call
// that causes it, which is a repeatable point.

#include <cstdint>
#include <map>

#include "sim/linux/files/paths.h"
#include "sim/linux/host_ipc.h"

namespace pawl::sim::external {

class FileWatches {
 public:
  FileWatches(HostIpc& ipc, ProcessDisk& disk, Tracer& tracer, Paths& paths)
      : ipc_(ipc), disk_(disk), tracer_(tracer), paths_(paths) {}

  // System calls.
  void create(Thread& thread);
  /// Needs real paths.
  void add(Thread& thread);

  /// The thread has read so many bytes of events.
  void correct_events(const Thread& thread, std::uint64_t size);

 private:
  HostIpc& ipc_;
  ProcessDisk& disk_;
  Tracer& tracer_;
  Paths& paths_;
  /// The real number that pairs the two events of a rename counts those of the whole machine.
  std::map<std::uint32_t, std::uint32_t> cookies_;
};

}  // namespace pawl::sim::external
