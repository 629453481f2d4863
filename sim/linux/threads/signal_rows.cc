// The rows of call_table.h for signals.

#include <csignal>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"

namespace pawl::sim::external {
namespace {

void note_signalfd(Kernel& kernel, Thread&) { kernel.waits.note_signalfd(); }

}  // namespace

CallSection signal_rows() {
  return {
      "Signals",
      {
          simulated({"kill rt_sigqueueinfo"}, handler<&Signals::send_to_process>,
                    "process_groups signal_senders stop_and_continue",
                    "Reaches the processes of the same command. SIGSTOP and SIGCONT stop and continue them."),
          simulated({"tkill tgkill rt_tgsigqueueinfo"}, handler<&Signals::send_to_thread>, "signal_senders",
                    "The receiver sees the simulated ID of the sender."),
          simulated({"pidfd_send_signal"}, handler<&Signals::send_through_descriptor>,
                    "signals_by_descriptor", "As `kill`. The descriptor must be that of `/proc/ID`."),
          simulated({"pause rt_sigsuspend rt_sigtimedwait"}, handler<&Polling::wait>,
                    "signals_interrupt timeouts suspend", "Waits in simulated time."),
          simulated({"signalfd signalfd4"}, note_signalfd, "signal_descriptor signal_senders",
                    "Reads wait in simulated time."),
          simulated({"rt_sigaction", "SIGCHLD", {{0, SIGCHLD}}}, handler<&Signals::set_child_action>,
                    "ignored_children", "Decides whether children become zombies."),
          simulated({"rt_sigaction", "SIGTRAP", {{0, SIGTRAP}}}, handler<&TrapSignal::set_action>,
                    "trap_actions",
                    "The breakpoints of holds never reach the program's handler, nor reset it."),
          passed_on({"rt_sigaction rt_sigprocmask rt_sigreturn rt_sigpending sigaltstack restart_syscall"},
                    "signals_interrupt blocked_signals_wait signal_stack", "Concerns only the process."),
      }};
}

}  // namespace pawl::sim::external
