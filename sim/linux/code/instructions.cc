#include "sim/linux/code/instructions.h"

#include <asm/prctl.h>
#include <cpuid.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include <array>
#include <filesystem>
#include <map>
#include <utility>

#include "sim/linux/code/random_sites.h"
#include "sim/linux/descriptors/descriptors.h"
#include "sim/linux/files/container_paths.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

/// Hides the hardware's random numbers and the number of the current core.
CpuidResult masked_cpuid(unsigned leaf, unsigned subleaf) {
  // In a virtual machine the real instruction is slow.
  thread_local std::map<std::pair<unsigned, unsigned>, CpuidResult> known;
  const auto [entry, is_new] = known.try_emplace({leaf, subleaf});
  CpuidResult& result = entry->second;
  if (!is_new) return result;
  result = CpuidTrap::real_cpuid(leaf, subleaf);
  if (leaf == 1) {
    result.ebx &= 0xffffffU;
    result.ecx &= ~static_cast<unsigned>(bit_RDRND);
  }
  if (leaf == 7 && subleaf == 0) {
    result.ebx &= ~static_cast<unsigned>(bit_RDSEED);
    result.ecx &= ~static_cast<unsigned>(bit_RDPID);
  }
  if (leaf == 0xb || leaf == 0x1f) result.edx = 0;
  if (leaf == 0x8000001e) result = {};
  return result;
}

/// rdrand and rdseed are 0f c7 and an operand. With this second byte they are ud0, which compilers do not
/// emit.
constexpr std::uint8_t kInvalidOpcode = 0xff;

void disable_random_instructions(const Tracee& thread, const MemoryRegion& region) {
  for (const std::uint64_t site : random_sites(region.path, region.offset, region.end - region.begin)) {
    // An aligned word never reaches into the next page.
    const std::uint64_t address = region.begin + site + 1;
    const std::uint64_t shift = address % sizeof(long) * 8;
    const std::uint64_t word_address = address - address % sizeof(long);
    const auto word = static_cast<std::uint64_t>(ptrace(PTRACE_PEEKTEXT, thread.tid, word_address, nullptr));
    require_success(
        ptrace(PTRACE_POKETEXT, thread.tid, word_address, word | std::uint64_t{kInvalidOpcode} << shift) == 0,
        "changing the program's code with ptrace");
  }
}

}  // namespace

bool Instructions::emulate(Thread& thread, int signal) {
  return (signal == SIGSEGV && emulate_privileged(thread)) || (signal == SIGILL && emulate_random(thread));
}

void Instructions::trap(Thread& thread) {
  does_cpuid_trap_ = tracer_.inject(thread, SYS_arch_prctl, {ARCH_SET_CPUID, 0}) == 0;
  if (does_cpuid_trap_) return;
  for (MemoryRegion& region : memory_map_of(thread.tid)) {
    if (region.permissions != "r-xp" || region.inode == 0) continue;
    region.path = readable_path(thread.group->container, region.path);
    disable_random_instructions(thread, region);
  }
}

bool Instructions::handle(Thread& thread) {
  if (does_cpuid_trap_ || thread.call() != SYS_mmap || (thread.int_argument(2) & PROT_EXEC) == 0 ||
      (thread.int_argument(3) & MAP_SHARED) != 0)
    return false;
  const std::int64_t result = tracer_.perform(thread);
  thread.answer(result);
  if (result < 0) return true;
  const auto begin = static_cast<std::uint64_t>(result);
  std::string path = descriptor_path(thread, thread.int_argument(4));
  // Through the overlay, each run would see another file, and scan it again.
  if (std::error_code error; thread.group->container != nullptr)
    if (std::string own = readable_path(thread.group->container, std::filesystem::read_symlink(path, error));
        std::filesystem::exists(own, error))
      path = std::move(own);
  disable_random_instructions(thread, {.begin = begin,
                                       .end = begin + thread.argument(1),
                                       .permissions = {},
                                       .offset = thread.argument(5),
                                       .path = path});
  return true;
}

bool Instructions::emulate_privileged(Thread& thread) {
  user_regs_struct& registers = thread.registers;
  const auto opcode = thread.load<std::array<std::uint8_t, 2>>(registers.rip);
  if (opcode[0] != 0x0f) return false;
  const bool is_rdtscp = opcode[1] == 0x01 && thread.load<std::uint8_t>(registers.rip + 2) == 0xf9;
  if (opcode[1] == 0x31 || is_rdtscp) {
    const auto ticks = static_cast<std::uint64_t>(clock_.read(CLOCK_MONOTONIC));
    registers.rax = static_cast<std::uint32_t>(ticks);
    registers.rdx = ticks >> 32U;
    if (is_rdtscp) registers.rcx = 0;
  } else if (opcode[1] == 0xa2) {
    const CpuidResult result =
        masked_cpuid(static_cast<unsigned>(registers.rax), static_cast<unsigned>(registers.rcx));
    registers.rax = result.eax;
    registers.rbx = result.ebx;
    registers.rcx = result.ecx;
    registers.rdx = result.edx;
  } else {
    return false;
  }
  registers.rip += is_rdtscp ? 3 : 2;
  thread.are_registers_changed = true;
  return true;
}

bool Instructions::emulate_random(Thread& thread) {
  using Registers = user_regs_struct;
  constexpr std::array kByNumber{&Registers::rax, &Registers::rcx, &Registers::rdx, &Registers::rbx,
                                 &Registers::rsp, &Registers::rbp, &Registers::rsi, &Registers::rdi,
                                 &Registers::r8,  &Registers::r9,  &Registers::r10, &Registers::r11,
                                 &Registers::r12, &Registers::r13, &Registers::r14, &Registers::r15};
  constexpr std::uint64_t kArithmeticFlags = 0x8d5;
  constexpr std::uint64_t kCarryFlag = 1;
  const auto code = thread.load<std::array<std::uint8_t, 5>>(thread.registers.rip);
  const bool is_16_bits = code[0] == 0x66;
  std::size_t at = is_16_bits ? 1 : 0;
  const unsigned rex = code[at] >> 4U == 4 ? code[at++] : 0U;
  if (does_cpuid_trap_ || code[at] != 0x0f || code[at + 1] != kInvalidOpcode || code[at + 2] < 0xf0)
    return false;
  auto& target = thread.registers.*kByNumber[(code[at + 2] & 7U) | (rex & 1U) << 3U];
  const std::uint64_t value = machine_.random_word();
  if ((rex & 8U) != 0)
    target = value;
  else
    target = is_16_bits ? (target & ~0xffffULL) | (value & 0xffffU) : value & 0xffffffffU;
  thread.registers.eflags = (thread.registers.eflags & ~kArithmeticFlags) | kCarryFlag;
  thread.registers.rip += at + 3;
  thread.are_registers_changed = true;
  return true;
}

}  // namespace pawl::sim::external
