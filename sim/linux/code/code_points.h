#pragma once
// The points of a function: the instructions before which it matters that another thread runs. These are
// accesses to memory outside the stack, and calls, because nothing else lies between an unlock and a lock.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/linux/code/decoder.h"

namespace pawl::sim::external {

struct CodePoint {
  std::uint64_t address = 0;
  std::uint8_t size = 0;
  bool is_write = false;
  bool is_atomic = false;
  /// A call has none.
  std::optional<x86_op_mem> operand{};

  /// The memory that a thread is about to use, if it stands at this point.
  std::optional<std::uint64_t> target(user_regs_struct registers) const;
};

/// In the order of their addresses. None if the code may hold data, which a breakpoint would corrupt.
std::vector<CodePoint> points_in(std::string_view code, std::uint64_t address);

}  // namespace pawl::sim::external
