#pragma once
// Calls that wait for descriptors, signals or children. Each is tried inside the program without blocking,
// and again whenever it may have become ready.

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/linux/time/virtual_clock.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// Knows one family of such calls.
class IoWaiter {
 public:
  virtual ~IoWaiter() = default;

  /// Ends the thread's wait if its call can proceed.
  virtual void try_call(Thread& thread) = 0;
  /// The call can proceed only once one of these descriptors polls as ready, a signal comes or a process
  /// ends. By default there is no such list, and the call is tried after every change.
  virtual std::optional<std::vector<pollfd>> awaited(Thread&) { return std::nullopt; }
  /// Must end the wait. By default the call fails with EAGAIN.
  virtual void time_out(Thread& thread);
};

class IoWaits {
 public:
  IoWaits(ThreadTable& threads, VirtualClock& clock) : threads_(threads), clock_(clock) {}

  /// Tries the call, and lets the thread wait if it cannot proceed.
  void begin(Thread& thread, IoWaiter& waiter, std::int64_t timeout);
  /// For a call that returns at once, unless the thread keeps making it.
  void yield(Thread& thread, IoWaiter& waiter);
  /// The same for a thread that is between two instructions.
  void pause(Thread& thread);
  /// Tries the call of a waiting thread again if it may have become ready.
  void retry(Thread& thread);

  /// Finds out which waiting threads may have become ready, unless nothing has happened since the last call.
  void poll_awaited();
  /// Makes an alert thread dormant if everything that can end its wait would rouse it.
  void try_dormancy(Thread& thread);

  /// Whether a signalfd is ready depends on who polls it. From now on, a process that may have a signal
  /// pending polls for itself.
  void note_signalfd() { has_signalfd_ = true; }
  /// The supervisor's copy of the descriptor; negative if the thread must make its call itself.
  int copy_of(Thread& thread, int descriptor) const;

 private:
  void enter(Thread& thread, IoWaiter& waiter, std::int64_t timeout);
  void back_off(Thread& thread);
  static void try_call(Thread& thread);

  ThreadTable& threads_;
  VirtualClock& clock_;
  std::uint64_t polled_io_version_ = 0;
  std::vector<pollfd> copies_;
  /// Of each of those.
  std::vector<Thread*> owners_;
  bool has_signalfd_ = false;
};

}  // namespace pawl::sim::external
