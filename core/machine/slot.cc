#include "core/machine/slot.h"

#include <array>

namespace pawl::machine {
namespace {

constexpr std::array<std::uint16_t, 256> kCrcOfByte = [] {
  std::array<std::uint16_t, 256> table{};
  for (std::uint32_t byte = 0; byte < table.size(); ++byte) {
    std::uint32_t crc = byte << 8U;
    for (int bit = 0; bit < 8; ++bit) crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ 0x1021U : crc << 1U;
    table[byte] = static_cast<std::uint16_t>(crc);
  }
  return table;
}();

}  // namespace

std::uint16_t slot_of_root(std::string_view root) {
  std::uint32_t crc = 0;
  for (const char c : root)
    crc = (crc << 8U & 0xffffU) ^ kCrcOfByte[(crc >> 8U) ^ static_cast<unsigned char>(c)];
  return static_cast<std::uint16_t>(crc % kSlots);
}

}  // namespace pawl::machine
