#pragma once

#include <cstdint>
#include <thread>

namespace pawl::real {

/// What this process holds in memory, in bytes.
std::uint64_t resident_bytes();

/// What the allocator keeps for later goes back to the system: after work that will not come again.
void give_back_free_memory();
/// From now on what was freed goes back within some seconds, also if nothing happens any more. Only jemalloc
/// can do that.
void give_back_free_memory_in_time();
/// As give_back_free_memory(), again and again, until the thread is asked to stop, and then once more: for
/// work that frees as much as it takes, in pieces of another size.
std::jthread keep_giving_back_free_memory();

}  // namespace pawl::real
