#include "real/base/memory.h"

#include <malloc.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <fstream>

// jemalloc's, where that is linked.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace pawl::real {

std::uint64_t resident_bytes() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t all = 0;
  std::uint64_t resident = 0;
  file >> all >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

void give_back_free_memory() {
  if (mallctl == nullptr) {
    malloc_trim(0);
    return;
  }
  // 4096: all arenas.
  mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

/// Without a thread of its own jemalloc looks at an arena only while somebody uses it: and those of gRPC's
/// threads are not, once their clients have gone.
void give_back_free_memory_in_time() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof on);
}

std::jthread keep_giving_back_free_memory() {
  return std::jthread([](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(5)))
      give_back_free_memory();
    give_back_free_memory();
  });
}

}  // namespace pawl::real
