#pragma once
// Warns when the process nears its memory limit, because the kernel then kills it without a message.

#include <cstdint>
#include <thread>

#include "real/base/log.h"

namespace pawl::real {

/// Watches until the thread is asked to stop, also while the node loads its data.
std::jthread watch_memory(std::uint64_t limit_bytes, const Log& log);

}  // namespace pawl::real
