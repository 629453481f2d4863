#pragma once
// Busy loops whose state never repeats, such as one that counts its rounds. SpinLoops cannot stop those at a
// repeatable point, so it names an instruction of the loop, and the run starts again once its step has timed
// out. Now a debug register counts the rounds from the beginning, and the thread pauses after a fixed number.

#include <cstdint>
#include <map>
#include <vector>

#include "sim/linux/descriptors/io_waits.h"

namespace pawl::sim::external {

/// As ProcessHost::busy_loops names an instruction. In generated code the file is "?", and the offset is its
/// address.
CodePlace loop_place_at(const Thread& thread, std::uint64_t address);

class CountingLoops {
 public:
  CountingLoops(std::vector<CodePlace> places, ThreadTable& threads, const VirtualClock& clock,
                IoWaits& waits)
      : places_(std::move(places)), threads_(threads), clock_(clock), waits_(waits) {}

  bool is_on() const { return !places_.empty(); }
  void begin_turn(Thread& thread);
  /// Before the thread's call is handled.
  void on_call(Thread& thread);
  /// The thread has stopped at a debug register. Returns whether it now pauses.
  bool on_trap(Thread& thread);

 private:
  void arm(Thread& thread);

  std::vector<CodePlace> places_;
  ThreadTable& threads_;
  const VirtualClock& clock_;
  IoWaits& waits_;
  /// Of `places_`, by the ID of a process. 0 if it has not mapped one.
  std::map<int, std::vector<std::uint64_t>> addresses_;
  /// By the ID of a thread: its first pause since its last call.
  std::map<int, std::int64_t> spinning_since_;
  int rounds_ = 0;
  bool may_have_mapped_code_ = false;
};

}  // namespace pawl::sim::external
