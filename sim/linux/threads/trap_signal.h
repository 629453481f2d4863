#pragma once
// Hides the supervisor's breakpoints from a program that uses or blocks SIGTRAP.
//
// If a trap finds that signal blocked or ignored, the kernel unblocks it and resets its action. So a guarded
// process always has a real handler, whose loss shows that the signal was blocked. The action that the
// program sees is in Group::trap_action.

#include <csignal>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class TrapSignal {
 public:
  struct Trap {
    siginfo_t info{};
    bool was_blocked = false;
    /// The CPU has raised it. A SIGTRAP that was already pending may have taken its place.
    bool is_forced() const { return info.si_code > 0 || was_blocked; }
  };

  explicit TrapSignal(Tracer& tracer) : tracer_(tracer) {}

  /// The thread has just executed a program.
  void guard(Thread& thread);
  /// rt_sigaction for SIGTRAP.
  void set_action(Thread& thread);

  // These take a thread of a guarded process that has stopped for SIGTRAP.
  static Trap read(const Thread& thread);
  /// The trap was the supervisor's.
  void undo(Thread& thread, const Trap& trap);
  /// It is the program's own. Returns whether the signal is to be delivered now.
  bool pass_on(Thread& thread, const Trap& trap);

 private:
  void set_real_action(Thread& thread, const SignalAction& action);

  Tracer& tracer_;
};

}  // namespace pawl::sim::external
