#include "sim/linux/code/decoder.h"

#include <array>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

struct Capstone {
  Capstone() {
    PAWL_CHECK(cs_open(CS_ARCH_X86, CS_MODE_64, &handle) == CS_ERR_OK);
    cs_option(handle, CS_OPT_DETAIL, CS_OPT_ON);
    instruction = cs_malloc(handle);
  }
  ~Capstone() {
    cs_free(instruction, 1);
    cs_close(&handle);
  }
  Capstone(const Capstone&) = delete;
  Capstone& operator=(const Capstone&) = delete;

  csh handle = 0;
  cs_insn* instruction = nullptr;
};

/// Nothing for a register that is not one of the 64-bit ones.
std::optional<std::uint64_t> address_part(const user_regs_struct& registers, x86_reg name) {
  constexpr std::array<std::pair<x86_reg, unsigned long long user_regs_struct::*>, 19> kByName{
      {{X86_REG_RAX, &user_regs_struct::rax},
       {X86_REG_RBX, &user_regs_struct::rbx},
       {X86_REG_RCX, &user_regs_struct::rcx},
       {X86_REG_RDX, &user_regs_struct::rdx},
       {X86_REG_RSI, &user_regs_struct::rsi},
       {X86_REG_RDI, &user_regs_struct::rdi},
       {X86_REG_RBP, &user_regs_struct::rbp},
       {X86_REG_RSP, &user_regs_struct::rsp},
       {X86_REG_R8, &user_regs_struct::r8},
       {X86_REG_R9, &user_regs_struct::r9},
       {X86_REG_R10, &user_regs_struct::r10},
       {X86_REG_R11, &user_regs_struct::r11},
       {X86_REG_R12, &user_regs_struct::r12},
       {X86_REG_R13, &user_regs_struct::r13},
       {X86_REG_R14, &user_regs_struct::r14},
       {X86_REG_R15, &user_regs_struct::r15},
       {X86_REG_RIP, &user_regs_struct::rip},
       {X86_REG_FS, &user_regs_struct::fs_base},
       {X86_REG_GS, &user_regs_struct::gs_base}}};
  if (name == X86_REG_INVALID || name == X86_REG_CS || name == X86_REG_DS || name == X86_REG_ES ||
      name == X86_REG_SS)
    return 0;
  for (const auto& [known, member] : kByName)
    if (known == name) return registers.*member;
  return std::nullopt;
}

}  // namespace

const cs_insn* decode_instruction(std::string_view code, std::uint64_t address) {
  thread_local const Capstone capstone;
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(code.data());
  std::size_t size = code.size();
  return size > 0 && cs_disasm_iter(capstone.handle, &bytes, &size, &address, capstone.instruction)
             ? capstone.instruction
             : nullptr;
}

std::span<const cs_x86_op> operands_of(const cs_insn& instruction) {
  return {instruction.detail->x86.operands, instruction.detail->x86.op_count};
}

bool is_atomic(const cs_insn& instruction) {
  return instruction.id == X86_INS_XCHG || instruction.detail->x86.prefix[0] == X86_PREFIX_LOCK;
}

std::optional<std::uint64_t> address_of(const x86_op_mem& operand, const user_regs_struct& registers) {
  const auto segment = address_part(registers, operand.segment);
  const auto base = address_part(registers, operand.base);
  const auto index = address_part(registers, operand.index);
  if (!segment || !base || !index) return std::nullopt;
  return *segment + *base + *index * static_cast<std::uint64_t>(operand.scale) +
         static_cast<std::uint64_t>(operand.disp);
}

}  // namespace pawl::sim::external
