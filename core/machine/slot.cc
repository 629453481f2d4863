#include "core/machine/slot.h"

#include <array>
#include <cstddef>

namespace pawl::machine {
namespace {

/// A start asks for the slot of every row. Byte by byte each look into the table waits for the one before
/// ("slicing by eight", Kounavis and Berry 2005).
constexpr std::size_t kAtOnce = 8;

/// [zeros][byte]: the CRC of the byte with so many zero bytes behind it.
constexpr auto kCrcOf = [] {
  std::array<std::array<std::uint16_t, 256>, kAtOnce> tables{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte << 8U;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ 0x1021U : crc << 1U;
      table[byte] = static_cast<std::uint16_t>(crc);
    }
  }
  return tables;
}();

}  // namespace

std::uint16_t slot_of_root(std::string_view root) {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(root[at]); };
  std::uint32_t crc = 0;
  for (; root.size() >= kAtOnce; root.remove_prefix(kAtOnce)) {
    crc = kCrcOf[7][(crc >> 8U) ^ byte(0)] ^ kCrcOf[6][(crc & 0xffU) ^ byte(1)] ^ kCrcOf[5][byte(2)] ^
          kCrcOf[4][byte(3)] ^ kCrcOf[3][byte(4)] ^ kCrcOf[2][byte(5)] ^ kCrcOf[1][byte(6)] ^
          kCrcOf[0][byte(7)];
  }
  for (std::size_t at = 0; at < root.size(); ++at)
    crc = (crc << 8U & 0xffffU) ^ kCrcOf[0][(crc >> 8U) ^ byte(at)];
  return static_cast<std::uint16_t>(crc % kSlots);
}

}  // namespace pawl::machine
