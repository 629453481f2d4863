#pragma once
// A thread's four hardware breakpoints. They change no code, so a program cannot see them.

#include <sys/types.h>

#include <array>
#include <cstddef>
#include <cstdint>

namespace pawl::sim::external {

/// With this among its flags, a thread passes the breakpoint at its next instruction.
inline constexpr std::uint64_t kResumeFlag = 0x10000;

class DebugRegisters {
 public:
  /// The values are those of the CPU.
  enum class Trigger : std::uint8_t { Execution = 0, Write = 1, Access = 3 };
  /// The first is for a repeated hold, and the others for busy loops. The last one watches memory if it is
  /// free. gdb borrows the two in the middle.
  static constexpr std::size_t kForHolds = 0;
  static constexpr std::size_t kForWatching = 3;

  /// The address 0 clears it. `size` is 1, 2, 4 or 8, and divides the address. Throws CannotSimulate.
  void set(pid_t tid, std::size_t index, std::uint64_t address, Trigger trigger = Trigger::Execution,
           std::uint64_t size = 1);
  /// Returns one bit for each register that the last debug trap was about, and forgets them.
  static std::uint64_t take_hits(pid_t tid);
  std::uint64_t address(std::size_t index) const { return slots_[index].address; }
  bool is_used() const { return control() != 0; }
  bool breaks_at(std::uint64_t address) const;

 private:
  struct Slot {
    std::uint64_t address = 0;
    Trigger trigger = Trigger::Execution;
    std::uint64_t size = 1;
    bool operator==(const Slot&) const = default;
  };

  std::uint64_t control() const;

  std::array<Slot, 4> slots_{};
};

}  // namespace pawl::sim::external
