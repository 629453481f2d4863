#pragma once
// Makes cpuid trap in the calling thread too, while any such object of that thread lives. The kernel writes a
// model-specific register whenever it switches between tasks that differ in this, which in a virtual machine
// costs three times as much as the rest of a stop. Meanwhile the thread may use cpuid only through
// real_cpuid.

namespace pawl::sim::external {

struct CpuidResult {
  unsigned eax = 0;
  unsigned ebx = 0;
  unsigned ecx = 0;
  unsigned edx = 0;
};

class CpuidTrap {
 public:
  CpuidTrap();
  ~CpuidTrap();
  CpuidTrap(const CpuidTrap&) = delete;
  CpuidTrap& operator=(const CpuidTrap&) = delete;

  static CpuidResult real_cpuid(unsigned leaf, unsigned subleaf);
};

}  // namespace pawl::sim::external
