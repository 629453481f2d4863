#include "sim/linux/sockets/socket_addresses.h"

#include <fmt/format.h>
#include <linux/netlink.h>

#include <cerrno>

namespace pawl::sim::external {
namespace {

/// An IPv6 address that no host has becomes this one.
constexpr std::uint32_t kNobody = INADDR_BROADCAST;
/// The first word of fd00::N.
constexpr std::uint32_t kHostPrefix = 0xfd000000;
constexpr std::uint32_t kMappedMark = 0xffff;

Address address_of_ipv6(const sockaddr_in6& raw) {
  const std::uint32_t* const words = raw.sin6_addr.s6_addr32;
  const std::uint32_t last = ntohl(words[3]);
  Address address{kNobody, ntohs(raw.sin6_port), true};
  if (words[1] != 0) return address;
  if (words[0] == 0 && ntohl(words[2]) == kMappedMark) return {last, address.port, false};
  if (words[0] == 0 && words[2] == 0 && last <= 1) address.ip = last == 0 ? INADDR_ANY : INADDR_LOOPBACK;
  if (ntohl(words[0]) == kHostPrefix && words[2] == 0 && last >= 1 && last <= UINT8_MAX)
    address.ip = ip_of_host(last - 1);
  return address;
}

}  // namespace

std::expected<Address, int> load_address(const Tracee& thread, const Socket& socket, std::uint64_t place,
                                         int size) {
  // The scope came later, and may be missing.
  constexpr int kShortIpv6Size = offsetof(sockaddr_in6, sin6_scope_id);
  const auto family = thread.load<sa_family_t>(place);
  // A UDP socket of IPv6 also takes plain addresses of IPv4.
  const bool is_v6 =
      socket.family == AF_INET6 && (family != AF_INET || socket.role != Socket::Role::Datagram);
  if (size < (is_v6 ? kShortIpv6Size : static_cast<int>(sizeof(sockaddr_in))))
    return std::unexpected(-EINVAL);
  sockaddr_in raw{};
  sockaddr_in6 raw_v6{};
  if (is_v6 ? !thread.read(place, &raw_v6, kShortIpv6Size) : !thread.read(place, &raw, sizeof raw))
    return std::unexpected(-EFAULT);
  if (family != (is_v6 ? AF_INET6 : AF_INET)) return std::unexpected(-EAFNOSUPPORT);
  return is_v6 ? address_of_ipv6(raw_v6) : Address{ntohl(raw.sin_addr.s_addr), ntohs(raw.sin_port)};
}

std::string address_bytes(const Socket& socket, Address address) {
  if (socket.family == AF_NETLINK) return raw_bytes(sockaddr_nl{AF_NETLINK, 0, address.ip, 0});
  if (socket.family == AF_INET6)
    return raw_bytes(sockaddr_in6{AF_INET6, htons(address.port), 0, ipv6_of(address), 0});
  return raw_bytes(sockaddr_in{AF_INET, htons(address.port), {htonl(address.ip)}, {}});
}

in6_addr ipv6_of(Address address) {
  in6_addr raw{};
  if (!address.is_v6) {
    raw.s6_addr32[2] = htonl(kMappedMark);
    raw.s6_addr32[3] = htonl(address.ip);
  } else if (is_loopback(address.ip)) {
    raw.s6_addr32[3] = htonl(1);
  } else if (address.ip != INADDR_ANY) {
    raw.s6_addr32[0] = htonl(kHostPrefix);
    raw.s6_addr32[3] = htonl(host_with_ip(address.ip) + 1);
  }
  return raw;
}

std::string unreachable_text(Address address) {
  if (address.is_v6) return "an IPv6 address of no host";
  return fmt::format("the address {}.{}.{}.{}", address.ip >> 24U, address.ip >> 16U & 255U,
                     address.ip >> 8U & 255U, address.ip & 255U);
}

}  // namespace pawl::sim::external
