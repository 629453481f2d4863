#pragma once
// Signals. Every thread is stopped when one is sent, so it arrives at a repeatable point. SIGKILL and the
// signals that stop a process never reach the real kernel from here: they only mark the Group.

#include <sys/signalfd.h>

#include <csignal>
#include <cstdint>

#include "sim/linux/host_ipc.h"
#include "sim/linux/time/virtual_clock.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// The process neither handles nor ignores the signal.
bool has_default_action(const Group& group, int signal);

class Signals {
 public:
  /// `user` is the user ID that the program sees.
  Signals(Tracer& tracer, ThreadTable& threads, const VirtualClock& clock, HostIpc& ipc, std::uint32_t user)
      : tracer_(tracer), threads_(threads), clock_(clock), ipc_(ipc), user_(user) {}

  // System calls.
  /// kill and rt_sigqueueinfo.
  void send_to_process(Thread& thread);
  /// tkill, tgkill and rt_tgsigqueueinfo.
  void send_to_thread(Thread& thread);
  /// pidfd_send_signal. There are no pidfds, so the descriptor is that of a directory /proc/ID.
  void send_through_descriptor(Thread& thread);
  /// rt_sigaction for SIGCHLD.
  void set_child_action(Thread& thread);
  /// The commands of fcntl that name the receiver of SIGIO.
  void set_owner(Thread& thread);
  void get_owner(Thread& thread);

  siginfo_t user_signal(int number, int sender_id, int code) const;
  /// The SIGCHLD that reports Group::status.
  siginfo_t child_signal(const Group& child) const;
  void signal_thread(Thread& thread, const siginfo_t& info);
  void signal_group(Group& group, const siginfo_t& info);

  /// Sends what other commands have left in ThreadTable::arrived_signals.
  void take_arrived();
  /// Hands the thread's signals to the kernel, just before it runs.
  static void deliver(Thread& thread);
  /// The kernel is about to deliver this signal to the thread. Returns the one to deliver instead, or 0.
  int on_delivery(Thread& thread, int signal);
  /// Whether the delivery of this signal would end the process.
  static bool is_fatal_for(const Group& group, int signal);
  /// Corrects what the kernel has told the thread about a signal.
  void correct(const Thread& thread, siginfo_t& info) const;
  void correct(const Thread& thread, signalfd_siginfo& info) const;
  /// Fetches any SIGIO that the kernel holds for a waiting thread.
  void collect_io_signal(Thread& thread);
  /// Ends the thread's wait as the kernel would for its signals.
  void interrupt(Thread& thread);
  /// Whether a pending signal is unblocked by the mask at this address, if there is one.
  bool is_let_in(Thread& thread, std::uint64_t mask_address);

 private:
  std::optional<siginfo_t> requested_signal(Thread& thread, int argument, int code) const;
  bool controls_job(Group& group, int signal, bool is_blocked);
  void report_to_parent(Group& child, int status);

  Tracer& tracer_;
  ThreadTable& threads_;
  const VirtualClock& clock_;
  HostIpc& ipc_;
  std::uint32_t user_;
};

}  // namespace pawl::sim::external
