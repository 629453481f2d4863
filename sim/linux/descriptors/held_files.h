#pragma once
// On Linux, a call that waits holds its file, so a close in another thread neither ends the call nor closes
// the file. Here such a call is tried again and again by its descriptor. So it gets a duplicate in place of
// the one that is closed, until it returns.

#include <cstdint>
#include <vector>

#include "sim/linux/tracing/thread_table.h"
#include "sim/linux/tracing/tracer.h"

namespace pawl::sim::external {

/// The thread waits, and its process is about to close these descriptors. Returns the files that it holds
/// from now on.
std::vector<HeldFile> hold_files(Tracer& tracer, Thread& thread, std::uint32_t first, std::uint32_t last);

/// The thread's wait is over. Gives its call the original arguments back, and returns the duplicates, which
/// are to be closed.
std::vector<HeldFile> end_holding(Tracer& tracer, Thread& thread);

}  // namespace pawl::sim::external
