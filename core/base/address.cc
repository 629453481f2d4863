#include "core/base/address.h"

#include <charconv>

namespace pawl {

std::expected<Address, std::string> parse_address(std::string_view text) {
  const auto fail = [&](const char* why) {
    return std::unexpected("'" + std::string(text) + "' is not a valid address: " + why + "; use HOST:PORT");
  };
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return fail("the port is missing");
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return fail("an IPv6 address must be in brackets");
  }
  if (host.empty()) return fail("the host is missing");
  if (host.size() > 255) return fail("the host is too long");

  Address address{.host = std::string(host)};
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), address.port);
  if (error != std::errc{} || end != port.data() + port.size())
    return fail("the port must be a number from 0 to 65535");
  return address;
}

std::string text_of(const Address& address) {
  const bool is_v6 = address.host.find(':') != std::string::npos;
  std::string text;
  if (is_v6) text += '[';
  text += address.host;
  text += is_v6 ? "]:" : ":";
  return text += std::to_string(address.port);
}

bool is_wildcard(const Address& address) {
  return address.host == "0.0.0.0" || address.host == "::" || address.host == "*";
}

bool is_loopback(const Address& address) {
  const bool is_number = address.host.find_first_not_of("0123456789.") == std::string::npos;
  return address.host == "localhost" || address.host == "::1" ||
         (is_number && address.host.starts_with("127."));
}

}  // namespace pawl
