#pragma once
// Decodes x86-64 instructions with Capstone.

#include <capstone/capstone.h>
#include <sys/user.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace pawl::sim::external {

/// The instruction with which `code` begins, or null. It is valid until this thread decodes another.
const cs_insn* decode_instruction(std::string_view code, std::uint64_t address);

std::span<const cs_x86_op> operands_of(const cs_insn& instruction);
/// It has a lock prefix, or needs none.
bool is_atomic(const cs_insn& instruction);
/// `registers.rip` must be the address of the next instruction. Nothing if the operand uses other registers
/// than the 64-bit ones.
std::optional<std::uint64_t> address_of(const x86_op_mem& operand, const user_regs_struct& registers);

}  // namespace pawl::sim::external
