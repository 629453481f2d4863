#pragma once
// Recognises seconds since 1970, as `date +%s` prints them, where a finer unit is due.

#include <cstdint>

namespace pawl::real {

/// As seconds these are the years 2001 to 2286. In any finer unit they lie in 1970, which nobody means.
constexpr bool looks_like_seconds(std::uint64_t time) {
  return time >= 1'000'000'000 && time < 10'000'000'000;
}

}  // namespace pawl::real
