#pragma once
// gdb's watchpoints for writes. They borrow the debug registers that no busy loop needs while a thread runs.

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class Watchpoints {
 public:
  /// Returns false if these threads have too few registers left for the range.
  bool add(const std::vector<Thread*>& threads, std::uint64_t address, std::uint64_t size);
  void remove(std::uint64_t address, std::uint64_t size);

  void arm(Thread& thread);
  /// Returns the address to which the thread has written since arm(), if it has.
  std::optional<std::uint64_t> disarm(Thread& thread);

 private:
  /// The aligned part of a range that one register watches.
  struct Piece {
    std::size_t index;
    /// It is 0 if the register is not used.
    std::uint64_t address = 0;
    std::uint64_t size = 0;
    /// The address and the size of the whole range.
    std::array<std::uint64_t, 2> range{};
    bool is_armed = false;
  };

  /// Busy loops take the lower one first.
  std::array<Piece, 2> pieces_{Piece{2}, Piece{1}};
};

}  // namespace pawl::sim::external
