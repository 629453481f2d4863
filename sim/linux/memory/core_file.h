#pragma once
// A core file of a stopped process, in the ELF format that gdb reads. The kernel's own would depend on the
// real machine's settings, and would not know that the supervisor has moved the program.

#include <elf.h>

#include <string>
#include <vector>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

struct CoreFileRequest {
  /// The files are PREFIX-PROGRAM-PID.core and, a copy of the program or a link to it,
  /// PREFIX-PROGRAM-PID.exe.
  std::string prefix;
  /// The real path of the simulated disk. Programs that lie there are copied.
  std::string disk;
  /// That the first thread is about to die of; 0 if there is none.
  int signal = 0;
};

/// gdb finds the program and the dynamic loader through this. The kernel's vector has their old addresses.
std::vector<Elf64_auxv_t> auxiliary_vector_of(const Thread& thread);

/// For the process of this thread, which gdb shows first. Throws CannotSimulate.
void write_core_file(ThreadTable& threads, const Thread& first, const CoreFileRequest& request);

}  // namespace pawl::sim::external
