#pragma once
// Keeps the calling thread, and the processes that it starts, on its current CPU. The supervisor and its
// nodes take turns thousands of times a second, and waking another CPU each time costs more than the work.

#include <sched.h>

namespace pawl::sim::external {

class CpuPin {
 public:
  CpuPin() {
    const int current = sched_getcpu();
    if (current < 0 || current >= CPU_SETSIZE || sched_getaffinity(0, sizeof before_, &before_) != 0) return;
    cpu_set_t one{};
    CPU_SET(current, &one);
    is_pinned_ = sched_setaffinity(0, sizeof one, &one) == 0;
  }
  ~CpuPin() {
    if (is_pinned_) sched_setaffinity(0, sizeof before_, &before_);
  }
  CpuPin(const CpuPin&) = delete;
  CpuPin& operator=(const CpuPin&) = delete;

 private:
  cpu_set_t before_{};
  bool is_pinned_ = false;
};

}  // namespace pawl::sim::external
