#pragma once
// Keeps the calling thread, and the processes that it starts, on one CPU. The supervisor and its nodes take
// turns thousands of times a second, and waking another CPU each time costs more than the work.

#include <sched.h>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

/// Takes a CPU that no other run on this machine has, or else the current one.
class CpuPin {
 public:
  CpuPin();
  ~CpuPin();
  CpuPin(const CpuPin&) = delete;
  CpuPin& operator=(const CpuPin&) = delete;

 private:
  cpu_set_t before_{};
  bool is_pinned_ = false;
  /// A socket whose abstract name stands for the CPU. The kernel frees the name however the process ends.
  FileDescriptor claim_;
};

}  // namespace pawl::sim::external
