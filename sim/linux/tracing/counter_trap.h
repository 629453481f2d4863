#pragma once
// Makes rdtsc trap in the calling thread too, while any such object of that thread lives. The kernel writes a
// control register whenever it switches between tasks that differ in this, which in a virtual machine costs
// more than the rest of a stop. The C library reads the clock with that instruction, so the first read in the
// thread, or in one that it starts, ends the trap there.

namespace pawl::sim::external {

class CounterTrap {
 public:
  CounterTrap();
  ~CounterTrap();
  CounterTrap(const CounterTrap&) = delete;
  CounterTrap& operator=(const CounterTrap&) = delete;

  /// Sets the trap again if a read has ended it.
  static void renew();
};

}  // namespace pawl::sim::external
