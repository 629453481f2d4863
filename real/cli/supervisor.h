#pragma once
// The process between pawl and a command that runs under a lock:
//
//   pawl (renews the lock) -> supervisor -> command -> the command's descendants
//
// It adopts orphans, so that no descendant escapes, and ends them all when pawl dies or the lease runs out.
// The lease is a pair of kernel timers that pawl must keep moving forward, so a stalled pawl cannot prolong
// it.

#include <sys/types.h>

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace pawl::real::cli {

/// The first argument with which pawl runs as a supervisor.
inline constexpr const char* kSupervise = "supervise-under-lock";
/// A shell says so of a program that it cannot run.
inline constexpr int kExitNoProgram = 127;

/// pawl's handle on a supervisor process.
class Supervisor {
 public:
  /// The command's processes get SIGTERM `grace` before the lease ends, and SIGKILL when it ends.
  explicit Supervisor(Duration grace);
  ~Supervisor();
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  /// Returns false and sets errno on failure. Lease ends are readings of read_lease_clock().
  bool start(const std::vector<std::string>& program, Instant lease_end);
  void set_lease_end(Instant lease_end) const;
  /// SIGTERM goes to all of the command's processes; SIGHUP, SIGUSR1 and SIGUSR2 go to the command alone.
  void forward(int signal) const;
  /// The result of supervise(), once the supervisor has exited.
  std::optional<int> try_wait() const;

 private:
  Duration grace_;
  int terminate_timer_;
  int kill_timer_;
  pid_t process_ = -1;
};

/// The supervisor's main function; a null pointer follows `arguments`. Runs the command and waits for all its
/// descendants. Returns its exit code, 128 + the signal that ended it, or kExitTryLater if the lease ran out.
int supervise(std::span<char*> arguments);

}  // namespace pawl::real::cli
