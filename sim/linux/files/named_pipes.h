#pragma once
// Opening a named pipe, which waits in simulated time for the other end. Afterwards it is a Kind::Channel.

#include <map>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/files/paths.h"
#include "sim/linux/host_ipc.h"

namespace pawl::sim::external {

class NamedPipes final : IoWaiter {
 public:
  NamedPipes(const HostIpc& ipc, Tracer& tracer, ThreadTable& threads, IoWaits& waits, Paths& paths)
      : ipc_(ipc), tracer_(tracer), threads_(threads), waits_(waits), paths_(paths) {}

  /// The thread is at an open or openat. False unless that must wait for the other end of a named pipe.
  bool open(Thread& thread);

 private:
  void try_call(Thread& thread) override;
  bool has_writer_come(Thread& thread);
  std::int64_t open_with(Thread& thread, int flags);

  const HostIpc& ipc_;
  Tracer& tracer_;
  ThreadTable& threads_;
  IoWaits& waits_;
  Paths& paths_;
  /// By thread ID, the read end that the supervisor holds for a waiting reader, so that writers can open.
  std::map<int, FileDescriptor> readers_;
};

/// Copies bytes from a pipe without consuming them. Returns as a read that does not block, with -errno.
std::int64_t peek_into_pipe(int pipe, void* data, std::size_t size);

}  // namespace pawl::sim::external
