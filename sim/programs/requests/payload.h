#pragma once
// The fields of binary messages, and bytes as text.

#include <cstdint>
#include <string>
#include <string_view>

namespace pawl::sim::external {

/// Members throw OtherProtocol where the message ends too soon.
class FieldReader {
 public:
  explicit FieldReader(std::string_view message) : rest_(message) {}

  std::string_view rest() const { return rest_; }
  std::string_view bytes(std::uint64_t size);
  std::uint64_t big_endian(std::size_t size);
  std::uint64_t little_endian(std::size_t size);
  /// Also skips the zero byte that ends it.
  std::string_view terminated();

 private:
  std::string_view rest_;
};

/// It has no control characters but white space.
bool is_text(std::string_view bytes);
/// One printable line, of little more than kPayloadSizeMax bytes. Binary data has dots for all but ASCII.
std::string readable(std::string_view bytes);
/// The number that has these lowest `size` bytes in two's complement.
std::int64_t with_sign(std::uint64_t bits, std::size_t size);

}  // namespace pawl::sim::external
