#pragma once
// The CPU time of threads and processes, and the calls that read a clock by its ID. A thread's CPU time is
// the simulated time that has passed during its turns, so it grows as the thread reads clocks, but not as it
// waits.

#include <sys/resource.h>

#include <cstdint>
#include <optional>

#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {

/// Turns the ID of one of the caller's own CPU clocks into one that names its owner. Keeps other IDs.
int absolute_clock(const Thread& caller, int clock);
/// Nothing unless the ID names the CPU clock of a thread or process that exists.
std::optional<std::int64_t> cpu_time_of(ThreadTable& threads, int clock);
rusage usage_of(std::int64_t cpu_time);

class CpuClocks {
 public:
  CpuClocks(ThreadTable& threads, VirtualClock& clock) : threads_(threads), clock_(clock) {}

  // System calls.
  void get_time(Thread& thread);
  void get_resolution(Thread& thread);
  void get_times(Thread& thread);
  void get_usage(Thread& thread);

 private:
  std::int64_t pay_for_read(Thread& thread);

  ThreadTable& threads_;
  VirtualClock& clock_;
};

}  // namespace pawl::sim::external
