#include "core/client/request_key.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/machine/requests/request_key.h"

namespace pawl::client {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::uint64_t kVersion = 0x7;
constexpr std::uint64_t kVariant = 0b10;

/// Writes the lowest `digits` digits of `bits`.
void write_hex(char* text, std::uint64_t bits, int digits) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  for (; digits > 0; bits >>= 4U) text[--digits] = kDigits[bits & 0xfU];
}

}  // namespace

std::string make_request_key(WallTime wall, Choices& choices) {
  // A clock before 1970 gives time 0, which the cluster calls expired: better than a time far in the future.
  const auto ms = static_cast<std::uint64_t>(std::max<std::int64_t>(wall.ns, 0) / kNsPerMs);
  const std::uint64_t random_12 = choices.choose("client-key", 1U << 12U);
  const std::uint64_t random_30 = choices.choose("client-key", 1U << 30U);
  const std::uint64_t random_32 = choices.choose("client-key", std::uint64_t{1} << 32U);

  std::string key(36, '-');
  write_hex(&key[0], ms >> 16U, 8);
  write_hex(&key[9], ms & 0xffffU, 4);
  write_hex(&key[14], (kVersion << 12U) | random_12, 4);
  write_hex(&key[19], (kVariant << 14U) | (random_30 >> 16U), 4);
  write_hex(&key[24], random_30 & 0xffffU, 4);
  write_hex(&key[28], random_32, 8);
  return key;
}

std::string make_port_key(WallTime wall, Choices& choices) {
  return machine::kPortKeyMark + make_request_key(wall, choices);
}

}  // namespace pawl::client
