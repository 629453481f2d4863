#pragma once
// Notices a program that computes without end but reads a clock now and then. Each of its steps ends, so the
// step timeout never fires, yet simulated time only creeps. This can end the command, but never alters a run.

#include <sys/types.h>

#include <cstdint>

namespace pawl::sim::external {

class ProgressWatch {
 public:
  /// After each step. `now` is the program's clock. Throws CannotSimulate.
  void check(pid_t process, std::int64_t now, bool has_sent);

 private:
  std::int64_t window_start_ = 0;
  std::uint64_t silent_steps_ = 0;
  std::int64_t cpu_seconds_before_ = 0;
};

}  // namespace pawl::sim::external
