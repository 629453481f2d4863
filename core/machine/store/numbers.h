#pragma once
// Numbers in the keys and values of hidden spaces: eight bytes each, big-endian so that they sort.

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "core/machine/store/version.h"

namespace pawl::store {

inline std::string encode_numbers(std::initializer_list<std::uint64_t> numbers) {
  std::string bytes;
  for (const std::uint64_t number : numbers)
    for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(number >> shift));
  return bytes;
}

/// 0 if there are fewer numbers.
inline std::uint64_t number_at(std::string_view bytes, std::size_t index) {
  std::uint64_t number = 0;
  for (const char byte : bytes.substr(std::min(8 * index, bytes.size()), 8))
    number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

/// Of the value; 0 for null.
inline std::uint64_t number_at(const Version* version, std::size_t index) {
  return version == nullptr ? 0 : number_at(version->view(), index);
}

}  // namespace pawl::store
