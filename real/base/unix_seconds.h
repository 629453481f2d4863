#pragma once
// Recognises seconds, whether since 1970 or from now, where a time in a finer unit is due.

#include <cstdint>

namespace pawl::real {

/// As seconds these reach the year 2286. In any finer unit they lie in 1970, which nobody means. Zero stands
/// for no time.
constexpr bool looks_like_seconds(std::uint64_t time) { return time != 0 && time < 10'000'000'000; }

/// The same for a timestamp of the store, which is 1 until its first write.
constexpr bool timestamp_looks_like_seconds(std::uint64_t timestamp) {
  return timestamp != 1 && looks_like_seconds(timestamp);
}

}  // namespace pawl::real
