#pragma once
// Threads that spin on memory without any call, until another thread changes it. Only one thread runs at a
// time, so they would never stop.
//
// A thread that has computed for long is interrupted and single-stepped. It spins if it
// returns to the same registers and memory. It would then repeat those states for ever, so it does not matter
// when it was interrupted: it is stepped on to the least of them, and waits there for the memory to change.
// A counter that the loop only adds to is raised to a round number, as if the thread had spun that long.
// Any other loop is left to counting_loops.h.

#include <functional>
#include <map>
#include <optional>

#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {

/// After this time in one loop a thread no longer waits, which ends in a step timeout.
inline constexpr std::int64_t kSpinWaitMax = 10 * kSecond;

class SpinLoops {
 public:
  /// A loop without the instruction `pause` is first searched for at that interruption, a power of two.
  SpinLoops(Tracer& tracer, ThreadTable& threads, const VirtualClock& clock, ProcessHost& host,
            unsigned first_full_look)
      : tracer_(tracer), threads_(threads), clock_(clock), host_(host), first_full_look_(first_full_look) {}

  /// As Tracer::resume. Nothing if the thread spins, and now has Wait::Spin.
  std::optional<int> resume(Thread& thread, int signal);
  /// Ends that wait if the memory has changed, or if there is a signal for the thread.
  static void update(Thread& thread);

  /// If this is set, it is asked after each look at a thread that goes on computing. resume() then returns a
  /// stop for SIGSTOP if it says so.
  std::function<bool(bool is_endless)> should_return{};

 private:
  /// `may_wait` is false for a thread that is only watched for an endless loop.
  std::optional<int> resume_with_looks(Thread& thread, int signal, bool may_wait);
  std::optional<int> examine(Thread& thread, bool is_full, bool may_wait);
  /// If the step times out before the thread stops, the run starts again with this as a counting loop.
  void suspect(const CodePlace& place);

  Tracer& tracer_;
  ThreadTable& threads_;
  const VirtualClock& clock_;
  ProcessHost& host_;
  unsigned first_full_look_;
  bool suspects_loop_ = false;
  bool is_endless_ = false;
  /// By the ID of a thread: the loop in which it has last waited, unless it has made a call other than futex
  /// since.
  std::map<int, CodePlace> last_loops_;
};

}  // namespace pawl::sim::external
