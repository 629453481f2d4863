#pragma once
// Counts what a test program allocates. Link tests/counted_heap.cc, which replaces operator new.

#include <cstddef>

namespace pawl::counted_heap {

/// Since the start of the program.
std::size_t allocations();
/// What is allocated now, with each block rounded up as a typical allocator does.
std::size_t bytes();

}  // namespace pawl::counted_heap
