#pragma once

#include <cstdint>

namespace pawl::node {

/// Whether a write of this size waits for room on the links (large_writes.h).
bool is_large_write(std::uint64_t bytes);

}  // namespace pawl::node
