#pragma once
// Futexes, on which every runtime builds its locks and condition variables.

#include <cstdint>

#include "sim/linux/time/virtual_clock.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// The thread is about to end. Marks the robust mutexes that it holds, as the kernel would if they named its
/// real ID.
void abandon_robust_mutexes(const Thread& thread);

class Futexes {
 public:
  Futexes(ThreadTable& threads, const VirtualClock& clock) : threads_(threads), clock_(clock) {}

  // The operations of the futex call.
  void wait(Thread& thread);
  void wake(Thread& thread);
  void requeue(Thread& thread);

  /// After a thread of the group has ended.
  void wake_joiners(const Group& group);
  /// After a process has ended, which may have held a robust mutex in shared memory.
  void wake_heirs();

 private:
  int wake_waiters(const FutexKey& key, int count, std::uint32_t bits);

  ThreadTable& threads_;
  const VirtualClock& clock_;
};

}  // namespace pawl::sim::external
