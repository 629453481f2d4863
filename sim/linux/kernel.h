#pragma once
// The kernel that a program sees: the parts that answer its system calls. Each uses only those above it.

#include <tuple>

#include "sim/linux/descriptors/copies.h"
#include "sim/linux/descriptors/polling.h"
#include "sim/linux/descriptors/transfers.h"
#include "sim/linux/files/async_io.h"
#include "sim/linux/files/file_attributes.h"
#include "sim/linux/files/file_locks.h"
#include "sim/linux/files/file_names.h"
#include "sim/linux/files/listings.h"
#include "sim/linux/files/named_pipes.h"
#include "sim/linux/machine/resource_limits.h"
#include "sim/linux/machine/scheduling.h"
#include "sim/linux/machine/system_files.h"
#include "sim/linux/memory/semaphores.h"
#include "sim/linux/memory/shared_segments.h"
#include "sim/linux/threads/processes.h"
#include "sim/linux/threads/trap_signal.h"
#include "sim/linux/time/cpu_clocks.h"

namespace pawl::sim::external {

struct Kernel {
  Kernel(const ProcessSetup& setup, ProcessDisk& disk);

  /// Treats the thread's call as its row in call_table.h says.
  void handle_call(Thread& thread);

  /// Returns the part of whose class this is a method.
  template <class Method, class Part>
  Part& part_with(Method Part::*) {
    return std::get<Part&>(std::tie(clock, cpu_clocks, machine, scheduling, futexes, signals, trap_signal,
                                    family, timers, segments, semaphores, descriptors, mapped_writes, files,
                                    attributes, names, status, listings, locks, watches, async_io, copies,
                                    sockets, transfers, polling, processes));
  }

  /// May be null.
  const NetworkedHost* host;
  /// A program that is on no host shares its System V objects with nobody.
  HostIpc own_ipc;
  HostIpc& ipc = host != nullptr ? host->ipc : own_ipc;
  SharedImage image;
  Streams streams;
  Tracer tracer;
  ThreadTable threads;
  VirtualClock clock{image.data()};
  CpuClocks cpu_clocks{threads, clock};
  Machine machine;
  Scheduling scheduling;
  IoWaits waits{threads, clock};
  Futexes futexes{threads, clock};
  Signals signals{tracer, threads, clock, ipc, host != nullptr ? kHostUser : getuid()};
  TrapSignal trap_signal{tracer};
  Family family{threads, waits, signals};
  Timers timers{tracer, threads, clock, signals};
  SharedSegments segments{ipc, tracer, threads};
  Semaphores semaphores{ipc, threads, waits};
  Descriptors descriptors;
  IoParts io{tracer, threads, clock, waits, descriptors, host};
  Paths paths;
  MappedWrites mapped_writes;
  Files files;
  FileAttributes attributes;
  FileNames names;
  FileStatus status;
  Listings listings;
  FileLocks locks{tracer, threads, waits};
  NamedPipes pipes{ipc, tracer, threads, waits, paths};
  FileWatches watches;
  AsyncIo async_io{{io, files}};
  ProcFiles proc_files;
  SystemFiles system_files;
  /// Used only on a networked host.
  LocalSockets local_sockets;
  Datagrams datagrams{io};
  Copies copies{{io, files}};
  Sockets sockets;
  Transfers transfers{{io, streams, files, machine, sockets, signals, watches, timers}};
  Polling polling{tracer, clock, waits, signals, descriptors, streams};
  Instructions instructions{tracer, clock, machine};
  Loader loader{tracer, image, machine, instructions};
  Processes processes;
};

/// A CallHandler that calls a method of one of the Kernel's parts.
template <auto method>
void handler(Kernel& kernel, Thread& thread) {
  (kernel.part_with(method).*method)(thread);
}

/// As that, for a method that also takes what `find` finds for the call. If it finds nothing, it has dealt
/// with the call.
template <auto find, auto method>
void handler_with(Kernel& kernel, Thread& thread) {
  auto& part = kernel.part_with(method);
  if (const auto found = (part.*find)(thread)) (part.*method)(thread, *found);
}

}  // namespace pawl::sim::external
