#pragma once

#include <cstdint>

namespace pawl::real {

/// What this process holds in memory, in bytes.
std::uint64_t resident_bytes();

/// What the allocator keeps for later goes back to the system: after work that will not come again.
void give_back_free_memory();

}  // namespace pawl::real
