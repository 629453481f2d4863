#pragma once
// Moves the program or its dynamic loader to another address, before either has run.

#include <cstdint>

#include "sim/linux/tracing/tracer.h"

namespace pawl::sim::external {

/// Moves the ELF file that is mapped at `inside` to `target` or a little above it; 0 lets the kernel choose.
/// Returns what to add to its addresses, which is 0 if it is not position-independent.
std::uint64_t relocate(Tracer& tracer, Tracee& thread, std::uint64_t inside, std::uint64_t target);

}  // namespace pawl::sim::external
