#pragma once
// What the program learns about its machine: its name, user, memory and random numbers.

#include <cstdint>

#include "sim/linux/time/virtual_clock.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// Of every machine, all of it free.
inline constexpr std::uint64_t kHostMemory = 8ULL << 30U;
/// Of every process.
inline constexpr std::uint64_t kResidentBytes = 64U << 20U;

class Machine {
 public:
  Machine(const ProcessSetup& setup, const VirtualClock& clock);

  bool has_fixed_user() const { return host_ != nullptr; }
  std::uint64_t random_word();
  /// Returns the number of bytes, or -EFAULT.
  std::int64_t fill_random(const Thread& thread, std::uint64_t address, std::uint64_t size);

  // System calls.
  void get_random(Thread& thread);
  void get_names(Thread& thread) const;
  void get_memory(Thread& thread) const;

 private:
  const VirtualClock& clock_;
  const NetworkedHost* host_;
  std::uint64_t random_state_;
};

}  // namespace pawl::sim::external
