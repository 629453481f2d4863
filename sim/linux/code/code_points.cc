#include "sim/linux/code/code_points.h"

#include <algorithm>

namespace pawl::sim::external {
namespace {

/// Begins the instructions of AVX-512, which Capstone 4 does not all decode right.
constexpr char kEvexPrefix = '\x62';

bool is_in_group(const cs_insn& instruction, std::uint8_t group) {
  return std::ranges::count(std::span(instruction.detail->groups, instruction.detail->groups_count), group) >
         0;
}

bool is_private_memory(const cs_insn& instruction, const x86_op_mem& memory) {
  // Go compares its stack pointer with a limit at this place.
  const bool is_stack_check =
      instruction.id == X86_INS_CMP && memory.base == X86_REG_R14 && memory.disp == 16;
  return memory.base == X86_REG_RSP || memory.segment == X86_REG_FS || is_stack_check;
}

std::optional<CodePoint> point_at(const cs_insn& instruction) {
  CodePoint point{.address = instruction.address, .size = static_cast<std::uint8_t>(instruction.size)};
  const unsigned kind = instruction.id;
  if (kind == X86_INS_CALL) return point;
  if (kind == X86_INS_LEA || kind == X86_INS_NOP || kind == X86_INS_JMP) return std::nullopt;
  const std::span<const cs_x86_op> operands = operands_of(instruction);
  const auto operand = std::ranges::find(operands, X86_OP_MEM, &cs_x86_op::type);
  if (operand == operands.end() || is_private_memory(instruction, operand->mem)) return std::nullopt;
  point.operand = operand->mem;
  point.is_atomic = is_atomic(instruction);
  // Capstone 4 takes many stores for reads, and some comparisons for stores.
  const bool is_store = operand == operands.begin() && std::string_view(instruction.mnemonic).contains("mov");
  point.is_write = kind != X86_INS_TEST && kind != X86_INS_CMP &&
                   (point.is_atomic || is_store || (operand->access & CS_AC_WRITE) != 0);
  return point;
}

/// The address in the code to which it jumps or refers, or 0.
std::uint64_t reference_of(const cs_insn& instruction) {
  for (const cs_x86_op& operand : operands_of(instruction)) {
    if (operand.type == X86_OP_IMM && is_in_group(instruction, CS_GRP_JUMP))
      return static_cast<std::uint64_t>(operand.imm);
    if (operand.type == X86_OP_MEM && operand.mem.base == X86_REG_RIP)
      return instruction.address + instruction.size + static_cast<std::uint64_t>(operand.mem.disp);
  }
  return 0;
}

}  // namespace

std::optional<std::uint64_t> CodePoint::target(user_regs_struct registers) const {
  registers.rip += size;
  return operand ? address_of(*operand, registers) : std::nullopt;
}

std::vector<CodePoint> points_in(std::string_view code, std::uint64_t address) {
  std::vector<CodePoint> points;
  std::vector<bool> is_start(code.size());
  std::vector<std::uint64_t> targets;
  for (std::size_t at = 0; at < code.size();) {
    const cs_insn* const instruction =
        code[at] == kEvexPrefix ? nullptr : decode_instruction(code.substr(at), address + at);
    if (instruction == nullptr) return {};
    if (const auto point = point_at(*instruction)) points.push_back(*point);
    if (const std::uint64_t target = reference_of(*instruction) - address; target < code.size()) {
      if (instruction->id != X86_INS_LEA && !is_in_group(*instruction, CS_GRP_JUMP)) return {};
      targets.push_back(target);
    }
    is_start[at] = true;
    at += instruction->size;
  }
  if (!std::ranges::all_of(targets, [&](std::uint64_t target) { return is_start[target]; })) return {};
  return points;
}

}  // namespace pawl::sim::external
