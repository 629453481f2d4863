#pragma once
// The network interfaces of a host, lo and eth0, as netlink and ioctl describe them. `host_ip` is the address
// of eth0.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/net/host_network.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

inline constexpr int kLoopbackIndex = 1;
inline constexpr int kEthernetIndex = 2;
/// The address of every netlink socket. Only the kernel talks to them, so they need not differ.
inline constexpr std::uint32_t kNetlinkPort = 1;

/// The datagrams that answer the thread's requests to NETLINK_ROUTE.
std::vector<std::string> answer_netlink(const Thread& thread, const HostNetwork& network,
                                        std::string_view requests);
/// Answers SIOCGIFCONF.
void list_interfaces(Thread& thread, const HostNetwork& network);
/// Answers an ioctl that asks for one property of one interface.
void describe_interface(Thread& thread, const HostNetwork& network);
/// The content of /proc/net/if_inet6.
std::string ipv6_interface_list(const HostNetwork& network);

}  // namespace pawl::sim::external
