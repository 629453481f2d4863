#pragma once

#include <cstdint>

namespace pawl::real {

/// What this process holds in memory, in bytes.
std::uint64_t resident_bytes();

}  // namespace pawl::real
