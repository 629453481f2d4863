#pragma once
// Reads what FieldWriter wrote, without a message: for what is read by millions. Fields are asked for in the
// order of their numbers, and one that is not there is 0. Bytes in any other form, damaged ones too, are left
// over: those are for the library to read.

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace pawl::wire {

class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  [[gnu::always_inline]] std::uint64_t varint(int field) { return optional_varint(field).value_or(0); }
  [[gnu::always_inline]] std::optional<std::uint64_t> optional_varint(int field) {
    std::string_view ahead = rest_;
    std::uint64_t number = 0;
    if (!take_tag(ahead, field, Form::WIRETYPE_VARINT) || !take_varint(ahead, number)) return std::nullopt;
    rest_ = ahead;
    return number;
  }
  [[gnu::always_inline]] std::int64_t zigzag(int field) { return Form::ZigZagDecode64(varint(field)); }
  /// None: it is not there.
  [[gnu::always_inline]] std::optional<std::uint64_t> fixed64(int field) {
    std::string_view ahead = rest_;
    std::uint64_t number = 0;
    if (!take_tag(ahead, field, Form::WIRETYPE_FIXED64) || ahead.size() < sizeof number) return std::nullopt;
    google::protobuf::io::CodedInputStream::ReadLittleEndian64FromArray(
        reinterpret_cast<const std::uint8_t*>(ahead.data()), &number);
    ahead.remove_prefix(sizeof number);
    rest_ = ahead;
    return number;
  }
  /// Its bytes; none: it is not there.
  [[gnu::always_inline]] std::optional<std::string_view> message(int field) {
    std::string_view ahead = rest_;
    std::uint64_t size = 0;
    if (!take_tag(ahead, field, Form::WIRETYPE_LENGTH_DELIMITED) || !take_varint(ahead, size) ||
        size > ahead.size())
      return std::nullopt;
    rest_ = ahead;
    rest_.remove_prefix(size);
    return std::string_view(ahead.data(), size);
  }

  /// What was not asked for, or could not be read.
  std::string_view rest() const { return rest_; }

 private:
  using Form = google::protobuf::internal::WireFormatLite;
  static constexpr std::size_t kVarintMax = 10;

  [[gnu::always_inline]] static bool take_varint(std::string_view& bytes, std::uint64_t& number) {
    for (std::size_t at = 0; at < bytes.size() && at < kVarintMax; ++at) {
      const auto byte = static_cast<std::uint8_t>(bytes[at]);
      number |= std::uint64_t{byte & 0x7fU} << (7 * at);
      if (byte >= 0x80) continue;
      bytes.remove_prefix(at + 1);
      return true;
    }
    return false;
  }
  [[gnu::always_inline]] static bool take_tag(std::string_view& bytes, int field, Form::WireType type) {
    // In its shortest form, as everybody writes it.
    for (std::uint32_t tag = Form::MakeTag(field, type); tag != 0; tag >>= 7U) {
      const std::uint32_t byte = tag < 0x80 ? tag : (tag & 0x7fU) | 0x80U;
      if (bytes.empty() || static_cast<std::uint8_t>(bytes.front()) != byte) return false;
      bytes.remove_prefix(1);
    }
    return true;
  }

  std::string_view rest_;
};

}  // namespace pawl::wire
