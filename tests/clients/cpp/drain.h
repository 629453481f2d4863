#pragma once
// The loop that bench/clients measures. Unlike the rest of the driver, it is compiled with optimization.

#include "real/clients/cpp/block_allocator.h"

namespace pawl {

/// Takes `count` IDs and returns the last.
std::int64_t drain_ids(BlockAllocator& allocator, std::int64_t count);

}  // namespace pawl
