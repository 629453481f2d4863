#pragma once
// A "host:port" as people write it.

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace pawl {

struct Address {
  /// A name or a number; an IPv6 number without its brackets.
  std::string host;
  /// 0: any free port, for listening.
  std::uint16_t port = 0;
  bool operator==(const Address&) const = default;
};

/// Where nodes are reached.
using AddressBook = std::map<NodeId, Address>;

/// Reads "host:port" or "[v6]:port". The error says what is wrong with the text.
std::expected<Address, std::string> parse_address(std::string_view text);

/// The inverse of parse_address.
std::string text_of(const Address& address);

/// Whether only this machine can reach it. Names other than localhost are not looked up, and taken not to be.
bool is_loopback(const Address& address);
/// Whether it means "all of this machine's": one can listen there, and nobody is found there.
bool is_wildcard(const Address& address);

}  // namespace pawl
