#pragma once
// How many runs this machine can make at once.

#include <cstdint>

namespace pawl::sim {

inline constexpr std::uint32_t kJobsMax = 256;

/// One for each CPU that this process may use, within the quota of its container and the memory that is left.
std::uint32_t affordable_job_count();

}  // namespace pawl::sim
