#pragma once
// The addresses of simulated sockets, as programs pass and get them.

#include <netinet/in.h>

#include <cstdint>
#include <expected>
#include <string>

#include "sim/linux/descriptors/transfer_call.h"
#include "sim/linux/net/host_network.h"

namespace pawl::sim::external {

/// The error is a negative errno.
std::expected<Address, int> load_address(const Tracee& thread, const Socket& socket, std::uint64_t place,
                                         int size);
/// A sockaddr of the socket's family.
std::string address_bytes(const Socket& socket, Address address);
/// An address of IPv4 is given in its mapped form.
in6_addr ipv6_of(Address address);
/// The gap for an address that no host has.
std::string unreachable_text(Address address);

}  // namespace pawl::sim::external
