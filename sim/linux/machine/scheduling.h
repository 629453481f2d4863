#pragma once
// The calls about CPUs and priorities. A thread reads back what it has set, but the seed alone decides which
// thread runs.

#include <cstdint>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class Scheduling {
 public:
  Scheduling(ThreadTable& threads, std::uint32_t cpu_count);

  // System calls.
  void get_affinity(Thread& thread);
  void set_affinity(Thread& thread);
  void get_cpu(Thread& thread) const;
  void get_priority(Thread& thread);
  void set_priority(Thread& thread);
  void get_policy(Thread& thread);
  void set_policy(Thread& thread);
  void get_parameter(Thread& thread);
  void set_parameter(Thread& thread);
  void get_time_slice(Thread& thread);

 private:
  SchedulingHints* hints_for(Thread& thread, int id);

  ThreadTable& threads_;
  /// As bits.
  std::uint64_t cpus_;
};

}  // namespace pawl::sim::external
