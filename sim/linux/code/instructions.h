#pragma once
// The instructions that read the real clock, identify the real CPU or draw its random numbers. They fault,
// and are answered here.

#include "sim/linux/code/cpuid_trap.h"
#include "sim/linux/machine/machine.h"

namespace pawl::sim::external {

class Instructions {
 public:
  Instructions(Tracer& tracer, VirtualClock& clock, Machine& machine)
      : tracer_(tracer), clock_(clock), machine_(machine) {}

  /// The thread has got this signal. False if that has another cause.
  bool emulate(Thread& thread, int signal);
  /// Makes them fault in a new program, whose thread is at a call.
  void trap(Thread& thread);
  /// Does so in the code that the thread's call maps. False if it maps none that needs this.
  bool handle(Thread& thread);

 private:
  bool emulate_privileged(Thread& thread);
  bool emulate_random(Thread& thread);

  Tracer& tracer_;
  VirtualClock& clock_;
  Machine& machine_;
  CpuidTrap own_trap_;
  /// Then programs do not find rdrand and rdseed. Otherwise those are replaced by an invalid instruction.
  bool does_cpuid_trap_ = true;
};

}  // namespace pawl::sim::external
