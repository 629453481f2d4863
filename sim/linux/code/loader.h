#pragma once
// Prepares a new program before its first instruction: its vDSO, its random bytes and its address layout.

#include <cstdint>

#include "sim/linux/code/instructions.h"

namespace pawl::sim::external {

class Loader {
 public:
  Loader(Tracer& tracer, const SharedImage& image, Machine& machine, Instructions& instructions)
      : tracer_(tracer), image_(image), machine_(machine), instructions_(instructions) {}

  /// The thread is stopped inside an execve that has succeeded.
  void prepare(Thread& thread);

 private:
  void map_image(Thread& thread);
  void shift_heaps(Thread& thread);
  /// Returns the new address of the first instruction.
  std::uint64_t shift_code(Thread& thread, const user_regs_struct& at_entry);
  /// Returns the new stack pointer.
  std::uint64_t rebuild_stack(const Thread& thread, std::uint64_t top);

  Tracer& tracer_;
  const SharedImage& image_;
  Machine& machine_;
  Instructions& instructions_;
};

}  // namespace pawl::sim::external
