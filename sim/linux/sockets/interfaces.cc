#include "sim/linux/sockets/interfaces.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "sim/linux/sockets/socket_addresses.h"

namespace pawl::sim::external {
namespace {

struct Interface {
  int index = 0;
  std::string_view name;
  std::uint32_t ip = 0;
  in6_addr ipv6{};
  std::uint8_t prefix_length = 0;
  std::uint8_t ipv6_prefix_length = 0;
  unsigned flags = 0;
  int mtu = 0;
  unsigned short hardware = 0;
  std::array<std::uint8_t, 6> hardware_address{};

  std::uint32_t mask() const { return UINT32_MAX << (32 - prefix_length); }
  std::uint32_t broadcast() const { return index == kLoopbackIndex ? 0 : ip | ~mask(); }
};

std::array<Interface, 2> interfaces_of(const HostNetwork& network) {
  constexpr unsigned kRunning = IFF_UP | IFF_RUNNING;
  return {{{kLoopbackIndex, "lo", INADDR_LOOPBACK, in6addr_loopback, 8, 128, kRunning | IFF_LOOPBACK, 65'536,
            ARPHRD_LOOPBACK},
           {kEthernetIndex,
            "eth0",
            network.shown({network.own_ip()}).ip,
            ipv6_of({network.own_ip(), 0, true}),
            24,
            64,
            kRunning | IFF_BROADCAST | IFF_MULTICAST,
            1'500,
            ARPHRD_ETHER,
            {2, 0, 10, 0, 0, static_cast<std::uint8_t>(network.own_ip())}}}};
}

std::string attribute(unsigned short type, const std::string& value) {
  std::string bytes = raw_bytes(rtattr{static_cast<unsigned short>(RTA_LENGTH(value.size())), type}) + value;
  bytes.resize(RTA_ALIGN(bytes.size()));
  return bytes;
}

std::string link_body(const Interface& each) {
  constexpr std::uint8_t kOperational = 6;
  return raw_bytes(ifinfomsg{AF_UNSPEC, 0, each.hardware, each.index, each.flags, 0}) +
         attribute(IFLA_IFNAME, std::string(each.name) + '\0') + attribute(IFLA_MTU, raw_bytes(each.mtu)) +
         attribute(IFLA_TXQLEN, raw_bytes(1'000)) + attribute(IFLA_OPERSTATE, raw_bytes(kOperational)) +
         attribute(IFLA_ADDRESS, raw_bytes(each.hardware_address));
}

std::string address_body(const Interface& each, std::uint8_t family) {
  const bool is_v6 = family == AF_INET6;
  const std::uint8_t scope = each.index == kLoopbackIndex ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE;
  std::string body = raw_bytes(ifaddrmsg{family, is_v6 ? each.ipv6_prefix_length : each.prefix_length,
                                         IFA_F_PERMANENT, scope, static_cast<unsigned>(each.index)});
  if (is_v6) return body + attribute(IFA_ADDRESS, raw_bytes(each.ipv6));
  for (const unsigned short type : {IFA_ADDRESS, IFA_LOCAL})
    body += attribute(type, raw_bytes(htonl(each.ip)));
  if (each.broadcast() != 0) body += attribute(IFA_BROADCAST, raw_bytes(htonl(each.broadcast())));
  return body + attribute(IFA_LABEL, std::string(each.name) + '\0');
}

/// Programs take the interface of the default route for the one that their peers can reach.
std::string default_route_body(const Interface& each) {
  return raw_bytes(rtmsg{AF_INET, 0, 0, 0, RT_TABLE_MAIN, RTPROT_BOOT, RT_SCOPE_UNIVERSE, RTN_UNICAST, 0}) +
         attribute(RTA_GATEWAY, raw_bytes(htonl(each.broadcast() - 1))) +
         attribute(RTA_OIF, raw_bytes(each.index));
}

/// Nothing if the request is not simulated.
std::optional<std::vector<std::string>> listed_bodies(const nlmsghdr& request, int family,
                                                      const HostNetwork& network) {
  const auto interfaces = interfaces_of(network);
  std::vector<std::string> bodies;
  if ((request.nlmsg_flags & NLM_F_DUMP) == 0) return std::nullopt;
  if (request.nlmsg_type == RTM_GETLINK) {
    for (const Interface& each : interfaces) bodies.push_back(link_body(each));
  } else if (request.nlmsg_type == RTM_GETADDR) {
    for (const std::uint8_t listed : std::array<std::uint8_t, 2>{AF_INET, AF_INET6})
      for (const Interface& each : interfaces)
        if (family == AF_UNSPEC || family == listed) bodies.push_back(address_body(each, listed));
  } else if (request.nlmsg_type == RTM_GETROUTE) {
    if (family != AF_INET6) bodies.push_back(default_route_body(interfaces.back()));
  } else {
    return std::nullopt;
  }
  return bodies;
}

sockaddr ipv4_sockaddr(std::uint32_t ip) {
  return std::bit_cast<sockaddr>(sockaddr_in{AF_INET, 0, {htonl(ip)}, {}});
}

}  // namespace

std::vector<std::string> answer_netlink(const Thread& thread, const HostNetwork& network,
                                        std::string_view requests) {
  std::vector<std::string> replies;
  nlmsghdr request{};
  for (std::size_t at = 0; at + sizeof request < requests.size(); at += NLMSG_ALIGN(request.nlmsg_len)) {
    std::memcpy(&request, &requests[at], sizeof request);
    if (request.nlmsg_len <= sizeof request || request.nlmsg_len > requests.size() - at) break;
    const auto message = [&](int type, int flags, const std::string& body) {
      return raw_bytes(nlmsghdr{static_cast<unsigned>(NLMSG_LENGTH(body.size())),
                                static_cast<unsigned short>(type), static_cast<unsigned short>(flags),
                                request.nlmsg_seq, kNetlinkPort}) +
             body;
    };
    const auto bodies = listed_bodies(request, requests[at + sizeof request], network);
    if (!bodies) {
      thread.note_gap(fmt::format("netlink request {}", request.nlmsg_type));
      replies.push_back(message(NLMSG_ERROR, 0, raw_bytes(nlmsgerr{-EOPNOTSUPP, request})));
      continue;
    }
    // Each RTM_NEW lies two before its RTM_GET.
    std::string list;
    for (const std::string& body : *bodies) list += message(request.nlmsg_type - 2, NLM_F_MULTI, body);
    if (!list.empty()) replies.push_back(std::move(list));
    replies.push_back(message(NLMSG_DONE, NLM_F_MULTI, raw_bytes(0)));
  }
  return replies;
}

void list_interfaces(Thread& thread, const HostNetwork& network) {
  ifconf list{};
  if (!thread.read(thread.argument(2), &list, sizeof list)) return thread.answer(-EFAULT);
  const auto place = reinterpret_cast<std::uint64_t>(list.ifc_buf);
  std::uint64_t size = 0;
  for (const Interface& each : interfaces_of(network)) {
    if (place != 0 && std::cmp_greater(size + sizeof(ifreq), list.ifc_len)) break;
    ifreq entry{};
    each.name.copy(entry.ifr_name, IFNAMSIZ - 1);
    entry.ifr_addr = ipv4_sockaddr(each.ip);
    if (place != 0) thread.store(place + size, entry);
    size += sizeof entry;
  }
  thread.store(thread.argument(2), static_cast<int>(size));
  thread.answer(0);
}

void describe_interface(Thread& thread, const HostNetwork& network) {
  ifreq entry{};
  if (!thread.read(thread.argument(2), &entry, sizeof entry)) return thread.answer(-EFAULT);
  const int command = thread.int_argument(1);
  const auto interfaces = interfaces_of(network);
  const std::string_view name(entry.ifr_name, strnlen(entry.ifr_name, IFNAMSIZ));
  const auto found = std::ranges::find_if(interfaces, [&](const Interface& each) {
    return command == SIOCGIFNAME ? each.index == entry.ifr_ifindex : each.name == name;
  });
  if (found == interfaces.end()) return thread.answer(-ENODEV);
  entry = {};
  found->name.copy(entry.ifr_name, IFNAMSIZ - 1);
  switch (command) {
    case SIOCGIFFLAGS: entry.ifr_flags = static_cast<short>(found->flags); break;
    case SIOCGIFADDR: entry.ifr_addr = ipv4_sockaddr(found->ip); break;
    case SIOCGIFNETMASK: entry.ifr_netmask = ipv4_sockaddr(found->mask()); break;
    case SIOCGIFBRDADDR: entry.ifr_broadaddr = ipv4_sockaddr(found->broadcast()); break;
    case SIOCGIFMTU: entry.ifr_mtu = found->mtu; break;
    case SIOCGIFHWADDR:
      entry.ifr_hwaddr.sa_family = found->hardware;
      std::memcpy(entry.ifr_hwaddr.sa_data, found->hardware_address.data(), found->hardware_address.size());
      break;
    default: entry.ifr_ifindex = found->index;
  }
  thread.store(thread.argument(2), entry);
  thread.answer(0);
}

std::string ipv6_interface_list(const HostNetwork& network) {
  std::string text;
  for (const Interface& each : interfaces_of(network)) {
    const in6_addr address = each.ipv6;
    text += fmt::format("{:02x} {:02x} {:02x} {} 80 {:>8}\n", fmt::join(address.s6_addr, ""), each.index,
                        each.ipv6_prefix_length, each.index == kLoopbackIndex ? "10" : "00", each.name);
  }
  return text;
}

}  // namespace pawl::sim::external
