#pragma once
// The limits on scripts. docs/scripts.md repeats them.

#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace pawl::real::scripts {

// One run of a script, or of all scripts of a MULTI.
inline constexpr std::uint64_t kInstructionsMax = 20'000'000;
inline constexpr Duration kCpuTimeMax = seconds(2);
inline constexpr std::size_t kMemoryBytesMax = 64U << 20U;
inline constexpr std::size_t kCallsMax = 10'000;
inline constexpr std::size_t kReplyBytesMax = 3U << 20U;
inline constexpr int kReplyDepthMax = 20;
inline constexpr std::size_t kErrorBytesMax = 1024;
inline constexpr std::size_t kLuaPatternBytesMax = 4096;
inline constexpr std::size_t kJsonInputBytesMax = 512U << 10U;

/// A request with its waiting and all its runs.
inline constexpr Duration kRequestTimeMax = seconds(30);

// A run above either threshold is heavy. Few are admitted, so they cannot take all workers or memory.
inline constexpr Duration kHeavyCpuTime = milliseconds(50);
inline constexpr std::size_t kHeavyMemoryBytes = 8U << 20U;
inline constexpr int kHeavyRunsMax = 4;

// One node.
inline constexpr std::size_t kWorkersMax = 64;
/// For the scripts of one first key, unless they update it; then they get one.
inline constexpr std::size_t kWorkersPerKeyMax = 32;
inline constexpr std::size_t kBatchJobsMax = 256;
/// No further script joins a batch this long after its first one has ended.
inline constexpr Duration kBatchTimeMax = milliseconds(100);
/// A worker keeps its Lua state, with the compiled scripts, while that takes no more.
inline constexpr std::size_t kKeptStateBytesMax = 1U << 20U;
inline constexpr std::size_t kQueueBytesMax = 64U << 20U;
inline constexpr std::size_t kCacheBytesMax = 32U << 20U;

}  // namespace pawl::real::scripts
