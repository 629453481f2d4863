#pragma once
// How to find the caller of a function on x86-64. Most C, C++ and Rust code has no frame pointers, so this
// reads the call frame information in .eh_frame. Go has none of that, but always has frame pointers.

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sim/linux/code/elf_file.h"

namespace pawl::sim::external {

/// The caller's stack pointer is a register plus `offset`. The return address lies just below it.
struct FrameRule {
  /// Otherwise the register is rsp.
  bool is_based_on_rbp = false;
  std::int64_t offset = 0;
  /// Where the caller's rbp is saved, relative to its stack pointer. Nothing: rbp still has that value.
  std::optional<std::int64_t> saved_rbp{};
};

/// Nothing for the outermost function, and for one whose frame needs more than a FrameRule.
std::optional<FrameRule> frame_rule_at(const ElfFile& file, std::uint64_t address);
/// The first address and the end of each function that has call frame information.
std::vector<std::pair<std::uint64_t, std::uint64_t>> functions_with_frames(const ElfFile& file);
bool is_go_program(const ElfFile& file);

}  // namespace pawl::sim::external
