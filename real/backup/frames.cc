#include "real/backup/frames.h"

#include "core/wire/crc32c.h"
#include "core/wire/fixed_width.h"

namespace pawl::real::backup {

std::string read_bytes(const File& file, std::size_t count) {
  std::string bytes(count, '\0');
  bytes.resize(std::fread(bytes.data(), 1, count, file.get()));
  return bytes;
}

void append_frame(std::string& out, std::string_view content, std::uint32_t& checksum) {
  checksum = wire::crc32c(checksum, content);
  wire::append_little(out, content.size(), 4);
  wire::append_little(out, checksum, 4);
  out += content;
}

std::expected<std::string, std::string> read_frame(const File& file, std::uint32_t& checksum) {
  const std::unexpected<std::string> truncated("the file is truncated");
  const std::string head = read_bytes(file, kFrameHeadBytes);
  if (head.size() < kFrameHeadBytes) return truncated;
  const std::uint64_t size = wire::read_little(head, 0, 4);
  if (size == 0 || size > kFrameBytesMax) return std::unexpected("invalid length");
  std::string bytes = read_bytes(file, size);
  if (bytes.size() < size) return truncated;
  checksum = wire::crc32c(checksum, bytes);
  if (checksum != wire::read_little(head, 4, 4)) return std::unexpected(std::string(kChecksumMismatch));
  return bytes;
}

}  // namespace pawl::real::backup
