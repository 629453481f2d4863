#pragma once
// Runs a thread with gdb's breakpoints, or for one instruction. The supervisor still decides which thread
// runs, and a stop for gdb does not end a thread's turn, so the run stays the same.
//
// Breakpoints are in the code only while a thread that gdb has resumed runs. So no copy of a process inherits
// them, and neither the supervisor nor gdb ever reads one.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "sim/linux/debugger/watchpoints.h"
#include "sim/linux/kernel.h"
#include "sim/linux/threads/spin_loops.h"

namespace pawl::sim::external {

class RunControl {
 public:
  /// Returns false if the thread's process has no writable code there.
  bool add_breakpoint(const Thread& thread, std::uint64_t address);
  void remove_breakpoint(std::uint64_t address) { breakpoints_.erase(address); }
  Watchpoints& watchpoints() { return watchpoints_; }

  /// Takes the actions of a vCont packet. Returns false if they are malformed.
  bool set_actions(std::string_view actions);
  /// All threads run in their turn, but gdb expects a stop only of these. It is empty if that may be any.
  const std::set<int>& resumed() const { return resumed_; }
  bool is_resumed(const Thread& thread) const { return resumed_.empty() || resumed_.contains(thread.id); }
  void resume_all() { resumed_.clear(); }

  struct Stop {
    enum class Cause : std::uint8_t { Program, Breakpoint, Watchpoint, Step };
    Cause cause = Cause::Program;
    /// With Cause::Program, what SpinLoops::resume would have returned.
    std::optional<int> status{};
    /// With Cause::Watchpoint, the memory that the thread has used.
    std::uint64_t address = 0;
  };
  Stop run(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal);

 private:
  struct Step {
    int thread = 0;
    /// The instruction to execute. It is known once the thread is resumed.
    std::optional<std::uint64_t> from{};
    /// The thread runs freely until it is here.
    std::optional<std::uint64_t> until{};
  };

  Stop step_or_run(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal);
  void plan_step(const Thread& thread, int signal);
  Stop single_step(Kernel& kernel, Thread& thread);
  Stop run_to_breakpoint(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal,
                         std::optional<std::uint64_t> extra);

  /// Each has the code that gdb has seen there. Another process may have mapped something else.
  std::map<std::uint64_t, std::string> breakpoints_;
  Watchpoints watchpoints_;
  std::set<int> resumed_;
  std::optional<Step> step_;
};

}  // namespace pawl::sim::external
