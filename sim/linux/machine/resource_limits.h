#pragma once
// Resource limits. A program starts with the same ones on every machine, and cannot raise a hard limit. The
// real kernel enforces those on descriptors, file sizes and memory.

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// For the calling process, which is about to become a program. Does not allocate.
void apply_initial_limits();
rlimit limit_of(const Group& process, int resource);
void set_limit(Group& process, int resource, rlimit limit);
/// The thread is at getrlimit, setrlimit or prlimit64.
void exchange_limit(ThreadTable& threads, Thread& thread);

}  // namespace pawl::sim::external
