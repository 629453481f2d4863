#pragma once
// Futexes, on which every runtime builds its locks and condition variables.

#include <cstdint>

#include "sim/linux/time/virtual_clock.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class Futexes {
 public:
  Futexes(ThreadTable& threads, const VirtualClock& clock) : threads_(threads), clock_(clock) {}

  // The operations of the futex call.
  void wait(Thread& thread);
  void wake(Thread& thread);
  void requeue(Thread& thread);

  /// The thread is about to end. Marks the robust mutexes that it holds and wakes their waiters, as the
  /// kernel would if they named its real ID.
  void abandon_robust_mutexes(const Thread& thread);
  /// Wakes all that wait at this address of the thread's process. The real kernel's own wake-ups find nobody.
  void wake_all(const Thread& thread, std::uint64_t address);

 private:
  int wake_waiters(const FutexKey& key, int count, std::uint32_t bits);

  ThreadTable& threads_;
  const VirtualClock& clock_;
};

}  // namespace pawl::sim::external
