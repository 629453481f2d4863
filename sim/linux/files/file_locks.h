#pragma once
// File locks. The real kernel keeps them. A call that would wait is made without waiting, and again whenever
// a lock may have been released.

#include <fcntl.h>
#include <sys/types.h>

#include <optional>

#include "sim/linux/descriptors/io_waits.h"

namespace pawl::sim::external {

class FileLocks final : IoWaiter {
 public:
  FileLocks(Tracer& tracer, ThreadTable& threads, IoWaits& waits)
      : tracer_(tracer), threads_(threads), waits_(waits) {}

  /// For flock, and the commands of fcntl that set or release a lock.
  void set(Thread& thread);
  /// For those that ask who holds one.
  void get(Thread& thread);

 private:
  void try_call(Thread& thread) override;
  void time_out(Thread& thread) override;
  std::optional<pid_t> holder_against(Thread& thread);
  bool would_deadlock(Thread& thread);

  Tracer& tracer_;
  ThreadTable& threads_;
  IoWaits& waits_;
};

}  // namespace pawl::sim::external
