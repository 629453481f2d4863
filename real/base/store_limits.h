#pragma once
// The limits in a node's status that can stop writes to keys.

#include <cstdint>
#include <string_view>

namespace pawl::real {

inline constexpr std::string_view kMemoryQuotaLimit = "sequence_bytes";
/// The size of the keys, values and sequences, against the disk quota.
inline constexpr std::string_view kDiskQuotaLimit = "disk_bytes";
/// The size of the data directory, against that plus the free space.
inline constexpr std::string_view kVolumeLimit = "volume_bytes";

inline constexpr std::string_view kMemoryQuotaReached =
    "the memory quota is reached; delete keys, or restart the nodes with a larger --quota-mb";
inline constexpr std::string_view kDiskQuotaReached =
    "the disk quota is reached; delete keys, enlarge the volume, or raise --disk-quota-mb";

/// Whether the limit leaves no room even for a small write.
inline bool refuses_keys(std::string_view limit, std::uint64_t used, std::uint64_t max) {
  constexpr std::uint64_t kSmallWriteBytes = 4096;
  return (limit == kMemoryQuotaLimit || limit == kDiskQuotaLimit) && used + kSmallWriteBytes > max;
}

}  // namespace pawl::real
