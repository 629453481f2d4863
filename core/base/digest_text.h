#pragma once

#include <cstdint>
#include <string>

#include "core/base/digest.h"

namespace pawl {

/// 32 hexadecimal digits, the high half first.
inline std::string hex_of(const Digest& digest) {
  std::string text;
  for (const std::uint64_t half : {digest.high, digest.low})
    for (unsigned shift = 64; shift > 0; shift -= 4) text += "0123456789abcdef"[(half >> (shift - 4)) & 15U];
  return text;
}

}  // namespace pawl
