#include "real/offline/format1/wal_check.h"

#include <fmt/format.h>

#include <bit>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>

#include "core/wire/crc32c.h"
#include "core/wire/fixed_width.h"

namespace pawl::real::format1 {
namespace {

// The log consists of blocks. A record is a checksum (4 bytes), a length (2), a type (1) and a payload, and
// never crosses a block boundary.
constexpr std::size_t kWalBlockBytes = 32768;
constexpr std::size_t kWalHeaderBytes = 7;
constexpr std::size_t kWalTypeAt = 6;
enum WalRecordType : std::uint8_t { kWhole = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

/// The size of the valid record at the start of `bytes`, which hold at least a header.
std::optional<std::size_t> record_size(std::string_view bytes) {
  const std::size_t size = kWalHeaderBytes + wire::read_little(bytes, 4, 2);
  if (bytes[kWalTypeAt] < kWhole || bytes[kWalTypeAt] > kLast || size > bytes.size()) return std::nullopt;
  const std::uint32_t masked =
      std::rotr(wire::crc32c(0, bytes.substr(kWalTypeAt, size - kWalTypeAt)), 15) + 0xa282ead8U;
  return wire::read_little(bytes, 0, 4) == masked ? std::optional(size) : std::nullopt;
}

std::expected<void, std::string> check_wal_file(const std::string& path) {
  std::ifstream stream(path, std::ios::binary);
  std::string buffer(kWalBlockBytes, '\0');
  std::optional<std::size_t> invalid_at;
  for (std::size_t begin = 0; stream; begin += kWalBlockBytes) {
    stream.read(buffer.data(), kWalBlockBytes);
    const std::string_view block(buffer.data(), static_cast<std::size_t>(stream.gcount()));
    for (std::size_t at = 0; at + kWalHeaderBytes <= block.size();) {
      const auto size = record_size(block.substr(at));
      if (!size && !invalid_at) invalid_at = begin + at;
      // Each batch was synced before the next began. Later fragments of a torn batch prove nothing.
      if (size && invalid_at && block[at + kWalTypeAt] <= kFirst)
        return std::unexpected(fmt::format("{} has an invalid record at byte {}", path, *invalid_at));
      at += size.value_or(1);
    }
  }
  if (stream.bad() || !stream.is_open()) return std::unexpected("cannot read " + path);
  return {};
}

}  // namespace

std::expected<void, std::string> check_wal(const std::string& path) {
  bool has_log = false;
  std::error_code error;
  for (std::filesystem::directory_iterator file(path, error), end; !error && file != end;
       file.increment(error)) {
    if (file->path().extension() != ".log") continue;
    has_log = true;
    if (auto checked = check_wal_file(file->path()); !checked) return checked;
  }
  if (error) return std::unexpected(fmt::format("cannot read {}: {}", path, error.message()));
  if (!has_log) return std::unexpected(path + " has no write-ahead log (NUMBER.log)");
  return {};
}

}  // namespace pawl::real::format1
