#pragma once
// Counts in messages for people.

#include <cstdint>
#include <string>
#include <string_view>

namespace pawl {

/// "1 key" or "2 keys". The noun must form its plural with an s.
inline std::string quantity(std::uint64_t count, std::string_view noun) {
  return std::to_string(count).append(" ").append(noun).append(count == 1 ? "" : "s");
}

}  // namespace pawl
