#include "sim/programs/requests/payload.h"

#include <algorithm>
#include <ranges>

#include "sim/base/strings.h"
#include "sim/programs/requests/protocol.h"

namespace pawl::sim::external {

std::string_view FieldReader::bytes(std::uint64_t size) {
  if (size > rest_.size()) throw OtherProtocol{};
  const std::string_view field = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return field;
}

std::uint64_t FieldReader::big_endian(std::size_t size) {
  std::uint64_t number = 0;
  for (const char byte : bytes(size)) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

std::uint64_t FieldReader::little_endian(std::size_t size) {
  const std::string_view field = bytes(size);
  std::uint64_t number = 0;
  for (auto byte = field.rbegin(); byte != field.rend(); ++byte)
    number = number << 8U | static_cast<unsigned char>(*byte);
  return number;
}

std::string_view FieldReader::terminated() {
  const std::string_view field = bytes(rest_.find('\0'));
  bytes(1);
  return field;
}

bool is_text(std::string_view bytes) {
  return std::ranges::none_of(
      bytes, [](unsigned char byte) { return byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r'; });
}

std::string readable(std::string_view bytes) {
  // The rest is enough for the longest character, so the transcript sees that there is more, and cuts it.
  bytes = bytes.substr(0, kPayloadSizeMax + 8);
  if (is_text(bytes)) return single_line(bytes);
  std::string shown(bytes);
  std::ranges::replace_if(shown, [](char letter) { return letter < ' ' || letter > '~'; }, '.');
  return shown;
}

std::int64_t with_sign(std::uint64_t bits, std::size_t size) {
  const std::size_t unused = 64 - 8 * size;
  return static_cast<std::int64_t>(bits << unused) >> unused;
}

}  // namespace pawl::sim::external
