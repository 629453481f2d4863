#pragma once
// The packets of gdb's remote protocol on a socket, and the forms of their numbers and bytes.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

/// gdb sends no longer packet, and gets no more bytes of memory or of a file in one.
inline constexpr std::size_t kGdbPacketSizeMax = 64U << 10U;
inline constexpr const char* kGdbError = "E01";

class GdbConnection {
 public:
  explicit GdbConnection(FileDescriptor socket) : socket_(std::move(socket)) {}

  /// Waits for the next sound packet. Returns nothing once gdb is gone.
  std::optional<std::string> receive();
  /// A failure shows at the next receive().
  void send(std::string_view packet) const;
  void stop_acknowledging() { acknowledges_ = false; }

  enum class News : std::uint8_t { None, Interrupt, Gone };
  /// For the time in which the program runs. It does not wait.
  News take_news();

 private:
  bool read_more();
  void write_all(std::string_view bytes) const;

  FileDescriptor socket_;
  std::string input_;
  bool acknowledges_ = true;
};

std::string to_hex_digits(std::string_view bytes);
std::optional<std::string> from_hex_digits(std::string_view digits);
/// Parses exactly so many hexadecimal numbers with commas between them. The result is empty otherwise.
std::vector<std::uint64_t> parse_hex_numbers(std::string_view text, std::size_t count);
/// Removes the prefix, if the text has it.
bool consume_prefix(std::string_view& text, std::string_view prefix);

}  // namespace pawl::sim::external
