#pragma once
// Sends SIGSTOP to a thread that has computed for long without a stop, so that the supervisor can look
// whether it spins. When that happens depends on the real machine, so the look must leave no trace in the
// run.

#include <sys/types.h>

#include <chrono>

namespace pawl::sim::external {

/// While it lives, the thread may be interrupted. Each thread of the supervisor may have one at a time.
class Interruptible {
 public:
  /// That happens once its process has used so much CPU time.
  Interruptible(pid_t process, pid_t thread, std::chrono::milliseconds compute_time);
  ~Interruptible() { finish(); }
  Interruptible(const Interruptible&) = delete;
  Interruptible& operator=(const Interruptible&) = delete;

  /// Returns whether SIGSTOP has been sent. None is sent afterwards.
  bool finish();
};

}  // namespace pawl::sim::external
