#include "sim/linux/debugger/gdb_connection.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <ranges>

namespace pawl::sim::external {
namespace {

constexpr char kGdbInterrupt = '\x03';

unsigned checksum_of_packet(std::string_view bytes) {
  unsigned sum = 0;
  for (const char byte : bytes) sum += static_cast<unsigned char>(byte);
  return sum % 256;
}

}  // namespace

std::optional<std::string> GdbConnection::receive() {
  while (true) {
    // Acknowledgements and late interrupts stand between the packets.
    input_.erase(0, input_.find('$'));
    const std::size_t end = input_.find('#');
    if (end == std::string::npos || input_.size() < end + 3) {
      if (input_.size() > 2 * kGdbPacketSizeMax || !read_more()) return std::nullopt;
      continue;
    }
    std::string packet = input_.substr(1, end - 1);
    const bool is_sound = parse_hex_numbers(std::string_view(input_).substr(end + 1, 2), 1) ==
                          std::vector<std::uint64_t>{checksum_of_packet(packet)};
    input_.erase(0, end + 3);
    if (acknowledges_) write_all(is_sound ? "+" : "-");
    if (is_sound) return packet;
  }
}

void GdbConnection::send(std::string_view packet) const {
  std::string escaped;
  for (const char byte : packet) {
    const bool is_special = byte == '$' || byte == '#' || byte == '}' || byte == '*';
    if (is_special) escaped += '}';
    escaped += is_special ? static_cast<char>(byte ^ 0x20) : byte;
  }
  write_all(fmt::format("${}#{:02x}", escaped, checksum_of_packet(escaped)));
}

GdbConnection::News GdbConnection::take_news() {
  pollfd readable{socket_.get(), POLLIN, 0};
  if (poll(&readable, 1, 0) > 0 && !read_more()) return News::Gone;
  return std::exchange(input_, {}).contains(kGdbInterrupt) ? News::Interrupt : News::None;
}

bool GdbConnection::read_more() {
  std::array<char, 4096> piece{};
  const ssize_t count = recv(socket_.get(), piece.data(), piece.size(), 0);
  if (count > 0) input_.append(piece.data(), static_cast<std::size_t>(count));
  return count > 0 || (count < 0 && errno == EINTR);
}

void GdbConnection::write_all(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t count = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count < 0 && errno != EINTR) return;
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  }
}

std::string to_hex_digits(std::string_view bytes) {
  std::string digits;
  for (const char byte : bytes)
    fmt::format_to(std::back_inserter(digits), "{:02x}", static_cast<unsigned char>(byte));
  return digits;
}

std::optional<std::string> from_hex_digits(std::string_view digits) {
  std::string bytes;
  for (; digits.size() >= 2; digits.remove_prefix(2)) {
    const std::vector<std::uint64_t> byte = parse_hex_numbers(digits.substr(0, 2), 1);
    if (byte.empty()) return std::nullopt;
    bytes += static_cast<char>(byte.front());
  }
  return digits.empty() ? std::optional(bytes) : std::nullopt;
}

std::vector<std::uint64_t> parse_hex_numbers(std::string_view text, std::size_t count) {
  std::vector<std::uint64_t> numbers;
  for (const auto part : std::views::split(text, ',')) {
    const char* const last = part.data() + part.size();
    const auto [end, error] = std::from_chars(part.data(), last, numbers.emplace_back(), 16);
    if (error != std::errc() || end != last) return {};
  }
  if (numbers.size() != count) numbers.clear();
  return numbers;
}

bool consume_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

}  // namespace pawl::sim::external
