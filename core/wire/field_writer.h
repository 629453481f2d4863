#pragma once
// Writes fields of a protobuf message behind a text, without the message: for what leaves by thousands. As
// the library does, it leaves out numbers that are 0; and the bytes are the same, which tests hold it to.

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace pawl::wire {

class FieldWriter {
 public:
  explicit FieldWriter(std::string& to) : to_(to) {}

  void varint(int field, std::uint64_t number) {
    if (number != 0) always_varint(field, number);
  }
  void always_varint(int field, std::uint64_t number) {
    append(Form::MakeTag(field, Form::WIRETYPE_VARINT));
    append(number);
  }
  void zigzag(int field, std::int64_t number) { varint(field, Form::ZigZagEncode64(number)); }
  /// Of a field that may be there and 0.
  void always_zigzag(int field, std::int64_t number) { always_varint(field, Form::ZigZagEncode64(number)); }
  void fixed64(int field, std::uint64_t number) {
    if (number != 0) always_fixed64(field, number);
  }
  void always_fixed64(int field, std::uint64_t number) {
    append(Form::MakeTag(field, Form::WIRETYPE_FIXED64));
    std::uint8_t bytes[sizeof number];
    Output::WriteLittleEndian64ToArray(number, bytes);
    to_.append(reinterpret_cast<const char*>(bytes), sizeof bytes);
  }
  void text(int field, std::string_view text) {
    if (!text.empty()) always_text(field, text);
  }
  void always_text(int field, std::string_view text) {
    append(Form::MakeTag(field, Form::WIRETYPE_LENGTH_DELIMITED));
    append(text.size());
    to_.append(text);
  }
  /// A message, which `write` writes behind the text as it is then.
  template <class Write>
  void message(int field, const Write& write) {
    append(Form::MakeTag(field, Form::WIRETYPE_LENGTH_DELIMITED));
    // Its length is mostly one byte, and then nothing has to move.
    const std::size_t at = to_.size();
    to_.push_back('\0');
    write();
    std::uint8_t length[kVarintMax];
    const std::uint8_t* end = Output::WriteVarint64ToArray(to_.size() - at - 1, length);
    to_[at] = static_cast<char>(length[0]);
    if (end > length + 1)
      to_.insert(at + 1, reinterpret_cast<const char*>(length + 1),
                 static_cast<std::size_t>(end - length - 1));
  }

 private:
  using Form = google::protobuf::internal::WireFormatLite;
  using Output = google::protobuf::io::CodedOutputStream;
  static constexpr std::size_t kVarintMax = 10;

  void append(std::uint64_t number) {
    for (; number >= 0x80U; number >>= 7U) to_.push_back(static_cast<char>(number | 0x80U));
    to_.push_back(static_cast<char>(number));
  }

  std::string& to_;
};

}  // namespace pawl::wire
