#pragma once
// What travels between simulated hosts.

#include <cstdint>
#include <span>
#include <string>

namespace pawl::sim::external {

/// In host byte order. The IPv6 addresses ::, ::1 and fd00::N stand here as 0.0.0.0, 127.0.0.1 and 10.0.0.N.
struct Address {
  std::uint32_t ip = 0;
  std::uint16_t port = 0;
  bool is_v6 = false;
  bool operator==(const Address&) const = default;
};

/// Hosts count from 0 and have the addresses from 10.0.0.1.
constexpr std::uint32_t ip_of_host(std::uint32_t index) { return 0x0a000001 + index; }
constexpr std::uint32_t host_with_ip(std::uint32_t ip) { return ip - ip_of_host(0); }
constexpr bool is_loopback(std::uint32_t ip) { return ip >> 24U == 127; }

/// A program that names one address gets another. A port of 0 stands for any, and stays as it is.
struct Redirect {
  Address from;
  Address to;
};

/// How programs see an address of a host: as the first address that is redirected to that host as a whole.
inline Address shown_address(std::span<const Redirect> redirects, Address address) {
  for (const auto& [from, to] : redirects)
    if (!address.is_v6 && from.port == 0 && to.ip == address.ip) return {from.ip, address.port};
  return address;
}

/// One end of a connection.
struct Endpoint {
  /// Unique in a run, so that no segment is taken for one of a later connection with the same ports.
  std::uint64_t connection = 0;
  bool is_initiator = false;
  Address local;
  Address remote;

  Endpoint peer() const { return {connection, !is_initiator, remote, local}; }
};

/// Offsets count the bytes of one direction from 0. The end of the stream takes one offset, as a FIN does.
struct Segment {
  /// The last two belong to UDP, and have only the addresses of their sender. Refusal says that the port is
  /// closed.
  enum class Kind : std::uint8_t { Syn, SynAck, Data, Reset, Datagram, Refusal };
  Kind kind = Kind::Data;
  Endpoint sender;
  /// Of the first of `bytes`.
  std::uint64_t offset = 0;
  std::string bytes{};
  bool is_last = false;
  /// It must be acknowledged even if it brings nothing.
  bool is_probe = false;
  /// The sender has received everything before this offset, and has room up to that one.
  std::uint64_t acknowledged = 0;
  std::uint64_t limit = 0;

  /// What its bytes mean. Only a run with a trace has this, and nothing depends on it.
  struct Label {
    /// It has bytes that no earlier segment had.
    bool is_new = false;
    /// Empty if no message ends in it.
    std::string text{};
    /// The start of the request that it answers or continues.
    std::string request{};
    /// For SQL, it names the connection and the transaction.
    std::string transaction{};
  };
  Label label{};
};

}  // namespace pawl::sim::external
