#include "sim/linux/sockets/socket_tables.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <bit>

#include "sim/linux/machine/machine.h"
#include "sim/linux/sockets/socket_addresses.h"

namespace pawl::sim::external {
namespace {

/// Each word of the address is printed as the number that it is in memory.
std::string table_address(Address address, int family) {
  if (family == AF_INET) return fmt::format("{:08X}:{:04X}", htonl(address.ip), address.port);
  const auto words =
      std::bit_cast<std::array<std::uint32_t, 4>>(address.ip == 0 ? in6_addr{} : ipv6_of(address));
  return fmt::format("{:08X}:{:04X}", fmt::join(words, ""), address.port);
}

int table_state(const Socket& socket) {
  constexpr int kEstablished = 1;
  constexpr int kSynSent = 2;
  constexpr int kClosed = 7;
  constexpr int kListening = 10;
  if (socket.role == Socket::Role::Listener) return kListening;
  if (socket.is_connecting) return kSynSent;
  return socket.remote.port != 0 ? kEstablished : kClosed;
}

}  // namespace

std::optional<std::string> socket_table(std::string_view name, const HostNetwork& network,
                                        FileStatus& status) {
  const int family = name.ends_with('6') ? AF_INET6 : AF_INET;
  if (family == AF_INET6) name.remove_suffix(1);
  if (name != "net/tcp" && name != "net/udp") return std::nullopt;
  std::string text =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
  int row = 0;
  for (const Socket* const socket : network.open_sockets()) {
    if (socket->family != family || (socket->role == Socket::Role::Datagram) != (name == "net/udp")) continue;
    // All sockets lie on one device.
    struct stat end{};
    require_success(fstat(socket->end.get(), &end) == 0, "stat");
    text += fmt::format(
        "{:4}: {} {} {:02X} 00000000:00000000 00:00000000 00000000 {:5} {:8} {} 1 0000000000000000 100 0 0 "
        "10 0\n",
        row++, table_address(socket->local, family), table_address(socket->remote, family),
        table_state(*socket), kHostUser, 0, status.number_of({end.st_dev, socket->stand_in_inode}));
  }
  return text;
}

}  // namespace pawl::sim::external
