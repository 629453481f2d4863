#include "real/base/memory_watch.h"

#include <chrono>
#include <utility>

#include "real/base/memory.h"

namespace pawl::real {

std::jthread watch_memory(std::uint64_t limit_bytes, const Log& log) {
  return std::jthread([limit_bytes, log](const std::stop_token& stop) {
    // A node loads its data at up to a gigabyte a second.
    constexpr std::chrono::milliseconds kInterval(20);
    bool has_warned = false;
    for (; !stop.stop_requested(); std::this_thread::sleep_for(kInterval)) {
      const std::uint64_t used = resident_bytes();
      if (used < limit_bytes / 100 * 70) has_warned = false;
      if (used < limit_bytes / 100 * 85 || std::exchange(has_warned, true)) continue;
      log.warn(
          "memory is nearly exhausted: the kernel will kill this node at its limit resident_mb={} "
          "limit_mb={} "
          "remedy=\"raise the limit; if the node serves, you can also delete data or lower --cache-mb\"",
          used >> 20U, limit_bytes >> 20U);
      flush_log();
    }
  });
}

}  // namespace pawl::real
