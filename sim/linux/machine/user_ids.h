#pragma once
// The calls that read and change the user of a process. Only in a container does a change take effect.

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

struct Kernel;

/// getuid, geteuid, getgid and getegid.
void get_user_id(Kernel&, Thread& thread);
/// getresuid and getresgid.
void get_user_ids(Kernel&, Thread& thread);
void get_more_groups(Kernel&, Thread& thread);
/// All calls from setuid to setfsgid.
void set_user_ids(Kernel&, Thread& thread);

/// A mask of the capabilities that the process could have, and of those that it has.
std::uint64_t possible_capabilities(const Group& process);
std::uint64_t capabilities_of(const Group& process);
void get_capabilities(Kernel&, Thread& thread);

}  // namespace pawl::sim::external
