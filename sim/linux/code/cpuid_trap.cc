#include "sim/linux/code/cpuid_trap.h"

#include <asm/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace pawl::sim::external {
namespace {

thread_local int g_cpuid_trap_count = 0;

/// Where this fails, it does for the programs too.
void allow_cpuid(bool is_allowed) { syscall(SYS_arch_prctl, ARCH_SET_CPUID, is_allowed ? 1L : 0L); }

}  // namespace

CpuidTrap::CpuidTrap() {
  if (g_cpuid_trap_count++ == 0) allow_cpuid(false);
}

CpuidTrap::~CpuidTrap() {
  if (--g_cpuid_trap_count == 0) allow_cpuid(true);
}

CpuidResult CpuidTrap::real_cpuid(unsigned leaf, unsigned subleaf) {
  CpuidResult result;
  allow_cpuid(true);
  // Without volatile, the compiler could move the instruction past the calls around it.
  asm volatile("cpuid"
               : "=a"(result.eax), "=b"(result.ebx), "=c"(result.ecx), "=d"(result.edx)
               : "a"(leaf), "c"(subleaf)
               : "memory");
  allow_cpuid(g_cpuid_trap_count == 0);
  return result;
}

}  // namespace pawl::sim::external
