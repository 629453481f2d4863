#pragma once
// A stopped thread and its process, in the forms in which gdb asks for them.

#include <string>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// The bytes of its registers, in gdb's order for x86-64 Linux.
std::string gdb_registers_of(const Thread& thread);
/// The XML list of the libraries that its dynamic loader knows.
std::string gdb_libraries_of(const Thread& thread);
/// For `info threads`.
std::string gdb_description_of(const Thread& thread);

}  // namespace pawl::sim::external
