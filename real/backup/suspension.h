#pragma once
// What a restored cluster refuses until `pawl resume`. Each suspension is a key, so it is replicated and
// durable.

#include <array>

namespace pawl::real::backup {

/// The number gives the name slot 0, so the space is in group 0, which every node replicates.
inline constexpr const char* kSuspensionSpace = "pawl.restore.68356";

inline constexpr const char* kNewSequences = "new-sequences";
inline constexpr const char* kNewSpaces = "new-spaces";
inline constexpr const char* kLockGrants = "locks";
inline constexpr const char* kSequentialKeys = "sequential-keys";
inline constexpr const char* kStreamAppends = "streams";
inline constexpr std::array kSuspensions{kNewSequences, kNewSpaces, kLockGrants, kSequentialKeys,
                                         kStreamAppends};

}  // namespace pawl::real::backup
