// The rows of call_table.h for sockets.

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"
#include "sim/linux/net/segmentation.h"
#include "sim/linux/sockets/interfaces.h"
#include "sim/linux/sockets/socket_options.h"

namespace pawl::sim::external {
namespace {

template <auto method>
constexpr CallHandler kWithSocket = handler_with<&Sockets::socket_file, method>;

/// The handler of an option that has this value until the program sets it.
template <int initial, std::size_t size = sizeof(int)>
void stored_option(Kernel& kernel, Thread& thread) {
  if (Socket* const socket = kernel.sockets.socket_of(thread))
    access_socket_option(thread, *socket, {initial, size});
}

void timeout_option(Kernel& kernel, Thread& thread) {
  kernel.sockets.note_timeout_option(thread);
  stored_option<0, sizeof(timeval)>(kernel, thread);
}

void tcp_state_option(Kernel& kernel, Thread& thread) {
  if (const Socket* const socket = kernel.sockets.socket_of(thread)) report_tcp_state(thread, *socket);
}

void congestion_option(Kernel& kernel, Thread& thread) {
  if (Socket* const socket = kernel.sockets.socket_of(thread)) access_congestion_name(thread, *socket);
}

template <auto function>
void interface_query(Kernel& kernel, Thread& thread) {
  function(thread, kernel.host->network);
}

CallSelector socket_option(std::string_view name, std::uint32_t level, std::uint32_t number) {
  return {"getsockopt setsockopt", name, {{1, level}, {2, number}}};
}

CallRow option_row(std::string_view name, std::uint32_t level, std::uint32_t number, CallHandler handler,
                   std::string_view reason) {
  return simulated(socket_option(name, level, number), handler, "stored_options", reason).on_hosts();
}

CallRow report_row(std::string_view name, std::uint32_t number) {
  return simulated({"getsockopt", name, {{1, SOL_SOCKET}, {2, number}}}, handler<&Sockets::report_option>,
                   "reported_options", "Describes the simulated socket.")
      .on_hosts();
}

std::vector<CallRow> general_option_rows() {
  constexpr const char* kFixedBuffers =
      "Stored, and reported as doubled. The buffers keep their size, which no program can rely on.";
  constexpr const char* kTimesOut = "The call times out in simulated time.";
  return {
      report_row("SO_ERROR", SO_ERROR),
      report_row("SO_TYPE", SO_TYPE),
      report_row("SO_DOMAIN", SO_DOMAIN),
      report_row("SO_PROTOCOL", SO_PROTOCOL),
      report_row("SO_ACCEPTCONN", SO_ACCEPTCONN),
      simulated({"getsockopt", "SO_PEERCRED", {{1, SOL_SOCKET}, {2, SO_PEERCRED}}},
                handler<&Sockets::report_peer>, "reported_options", "Gives the simulated IDs."),
      option_row("SO_REUSEADDR", SOL_SOCKET, SO_REUSEADDR, stored_option<0>,
                 "Lets sockets that do not listen share an address. There is no TIME_WAIT."),
      option_row("SO_REUSEPORT", SOL_SOCKET, SO_REUSEPORT, stored_option<0>,
                 "The seed decides which listener gets a connection."),
      option_row("SO_KEEPALIVE", SOL_SOCKET, SO_KEEPALIVE, stored_option<0>, "Probes an idle peer."),
      option_row(
          "SO_LINGER", SOL_SOCKET, SO_LINGER, stored_option<0, sizeof(linger)>,
          "With 0 s, close resets the connection. Otherwise it returns at once and the bytes are still "
          "sent, as after Linux's timeout."),
      simulated(socket_option("SO_RCVTIMEO", SOL_SOCKET, SO_RCVTIMEO), timeout_option, "stored_options",
                kTimesOut),
      simulated(socket_option("SO_SNDTIMEO", SOL_SOCKET, SO_SNDTIMEO), timeout_option, "stored_options",
                kTimesOut),
      option_row("SO_SNDBUF", SOL_SOCKET, SO_SNDBUF, stored_option<2 * kStandInBufferSize>, kFixedBuffers),
      option_row("SO_RCVBUF", SOL_SOCKET, SO_RCVBUF, stored_option<2 * kStandInBufferSize>, kFixedBuffers),
      option_row("SO_RCVLOWAT", SOL_SOCKET, SO_RCVLOWAT, stored_option<1>, "A value above 1 is refused."),
      option_row("SO_BROADCAST", SOL_SOCKET, SO_BROADCAST, stored_option<0>,
                 "Only stored. There is no broadcast address."),
      simulated(socket_option("SO_PASSCRED", SOL_SOCKET, SO_PASSCRED), stored_option<0>, "credentials",
                "An `AF_UNIX` socket gets the simulated IDs of its senders.")
          .on_hosts(),
      option_row("SO_OOBINLINE", SOL_SOCKET, SO_OOBINLINE, stored_option<0>,
                 "Only stored. Nobody can send urgent data."),
      option_row("SO_PRIORITY", SOL_SOCKET, SO_PRIORITY, stored_option<0>,
                 "Only stored. The network has no queues."),
  };
}

std::vector<CallRow> tcp_option_rows() {
  constexpr const char* kOnlyTiming =
      "Only stored. It changes when bytes leave, which no program can rely on.";
  constexpr const char* kKeepalive = "Applies with SO_KEEPALIVE.";
  return {
      option_row("IP_TOS", IPPROTO_IP, IP_TOS, stored_option<0>, "Only stored. The network has no queues."),
      option_row("IP_BIND_ADDRESS_NO_PORT", IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, stored_option<0>,
                 "Only stored. It saves ports, which do not run out."),
      option_row("TCP_NODELAY", IPPROTO_TCP, TCP_NODELAY, stored_option<0>, kOnlyTiming),
      option_row("TCP_CORK", IPPROTO_TCP, TCP_CORK, stored_option<0>, kOnlyTiming),
      option_row("TCP_QUICKACK", IPPROTO_TCP, TCP_QUICKACK, stored_option<1>, kOnlyTiming),
      option_row("TCP_NOTSENT_LOWAT", IPPROTO_TCP, TCP_NOTSENT_LOWAT, stored_option<0>, kOnlyTiming),
      option_row("TCP_DEFER_ACCEPT", IPPROTO_TCP, TCP_DEFER_ACCEPT, stored_option<0>,
                 "Only stored. Linux too hands over connections that have sent nothing, after a while."),
      option_row("TCP_MAXSEG", IPPROTO_TCP, TCP_MAXSEG, stored_option<kEthernetSegmentSize>,
                 "Longer writes of this socket may be split."),
      option_row("TCP_KEEPIDLE", IPPROTO_TCP, TCP_KEEPIDLE, stored_option<7'200>, kKeepalive),
      option_row("TCP_KEEPINTVL", IPPROTO_TCP, TCP_KEEPINTVL, stored_option<75>, kKeepalive),
      option_row("TCP_KEEPCNT", IPPROTO_TCP, TCP_KEEPCNT, stored_option<9>, kKeepalive),
      option_row("TCP_USER_TIMEOUT", IPPROTO_TCP, TCP_USER_TIMEOUT, stored_option<0>,
                 "Ends a connection whose handshake, bytes or keepalive probes stay unanswered, or whose "
                 "window stays closed."),
  };
}

std::vector<CallRow> tuning_option_rows() {
  constexpr const char* kNoRouters = "Only stored. The network has no routers.";
  constexpr const char* kNoMulticast = "Only stored. There is no multicast address.";
  constexpr const char* kOnlyTuning = "Only stored. It changes only speed.";
  constexpr const char* kArrival = "`recvmsg` tells at which address a datagram has arrived.";
  const auto row = [](CallSelector selector, CallHandler handler, std::string_view reason) {
    return simulated(std::move(selector), handler, "tuning_options", reason).on_hosts();
  };
  return {
      row(socket_option("TCP_SYNCNT", IPPROTO_TCP, TCP_SYNCNT), stored_option<6>,
          "Only stored. A connect gives up after Linux's default time."),
      row(socket_option("TCP_LINGER2", IPPROTO_TCP, TCP_LINGER2), stored_option<60>,
          "Only stored. It applies after the program has closed the socket."),
      row(socket_option("TCP_WINDOW_CLAMP", IPPROTO_TCP, TCP_WINDOW_CLAMP), stored_option<0>, kOnlyTuning),
      row(socket_option("TCP_FASTOPEN", IPPROTO_TCP, TCP_FASTOPEN), stored_option<0>, kOnlyTuning),
      row(socket_option("TCP_FASTOPEN_CONNECT", IPPROTO_TCP, TCP_FASTOPEN_CONNECT), stored_option<0>,
          kOnlyTuning),
      row(socket_option("TCP_CONGESTION", IPPROTO_TCP, TCP_CONGESTION), congestion_option, kOnlyTuning),
      row({"getsockopt", "TCP_INFO", {{1, IPPROTO_TCP}, {2, TCP_INFO}}}, tcp_state_option,
          "Gives the state and a listener's queue. The measurements are 0."),
      row(socket_option("IP_TTL", IPPROTO_IP, IP_TTL), stored_option<64>, kNoRouters),
      row(socket_option("IP_MTU_DISCOVER", IPPROTO_IP, IP_MTU_DISCOVER), stored_option<IP_PMTUDISC_WANT>,
          kNoRouters),
      row(socket_option("IP_PKTINFO", IPPROTO_IP, IP_PKTINFO), stored_option<0>, kArrival),
      row(socket_option("IP_MULTICAST_ALL", IPPROTO_IP, IP_MULTICAST_ALL), stored_option<1>, kNoMulticast),
      row(socket_option("IPV6_V6ONLY", IPPROTO_IPV6, IPV6_V6ONLY), stored_option<0>,
          "Without it, a socket on `::` also serves IPv4."),
      row(socket_option("IPV6_RECVPKTINFO", IPPROTO_IPV6, IPV6_RECVPKTINFO), stored_option<0>, kArrival),
      row(socket_option("IPV6_TCLASS", IPPROTO_IPV6, IPV6_TCLASS), stored_option<0>,
          "Only stored. The network has no queues."),
      row(socket_option("IPV6_UNICAST_HOPS", IPPROTO_IPV6, IPV6_UNICAST_HOPS), stored_option<64>, kNoRouters),
      row(socket_option("IPV6_MULTICAST_HOPS", IPPROTO_IPV6, IPV6_MULTICAST_HOPS), stored_option<1>,
          kNoMulticast),
      row(socket_option("IPV6_MULTICAST_ALL", IPPROTO_IPV6, IPV6_MULTICAST_ALL), stored_option<1>,
          kNoMulticast),
  };
}

std::vector<CallRow> interface_rows() {
  const auto row = [](std::string_view name, std::uint32_t command) {
    return simulated({"ioctl", name, {{1, command}}},
                     command == SIOCGIFCONF ? interface_query<list_interfaces>
                                            : interface_query<describe_interface>,
                     "interface_requests", "A host has the interfaces `lo` and `eth0`.")
        .on_hosts();
  };
  return {row("SIOCGIFCONF", SIOCGIFCONF),       row("SIOCGIFNAME", SIOCGIFNAME),
          row("SIOCGIFINDEX", SIOCGIFINDEX),     row("SIOCGIFFLAGS", SIOCGIFFLAGS),
          row("SIOCGIFADDR", SIOCGIFADDR),       row("SIOCGIFNETMASK", SIOCGIFNETMASK),
          row("SIOCGIFBRDADDR", SIOCGIFBRDADDR), row("SIOCGIFMTU", SIOCGIFMTU),
          row("SIOCGIFHWADDR", SIOCGIFHWADDR)};
}

}  // namespace

CallSection socket_rows() {
  CallSection section{
      "Sockets",
      {
          simulated({"socket"}, handler<&Sockets::create>, "addresses",
                    "A host has TCP and UDP over IPv4 and IPv6, `AF_UNIX`, and netlink's lists of "
                    "interfaces, addresses and routes. A node has no sockets."),
          simulated({"bind"}, kWithSocket<&Sockets::bind>, "addresses local_streams",
                    "The names of `AF_UNIX` sockets belong to the host."),
          simulated({"listen"}, kWithSocket<&Sockets::listen>, "addresses", "The backlog is at most 4,096."),
          simulated({"connect"}, kWithSocket<&Sockets::connect>, "addresses local_streams",
                    "Reaches only simulated hosts, and waits in simulated time."),
          simulated({"accept accept4"}, kWithSocket<&Sockets::accept>, "addresses old_accept",
                    "Waits in simulated time."),
          simulated({"getsockname getpeername"}, kWithSocket<&Sockets::report_name>, "addresses",
                    "Simulated addresses.")
              .on_hosts(),
          simulated({"sendmmsg recvmmsg"}, handler<&Sockets::transfer_many>, "many_datagrams",
                    "Only for UDP. `recvmmsg` waits for one datagram, as with `MSG_WAITFORONE`."),
          simulated(
              {"shutdown"}, handler<&Sockets::shut_down>, "half_close ends_of_waits",
              "The peer reads the end of the stream. Ends the calls that wait on the socket, also `accept`."),
          passed_on({"socketpair"}, "socket_pair", "Leads nowhere outside the program."),
          simulated({"ioctl", "FIONREAD", {{1, FIONREAD}}}, handler<&Sockets::count_unread>,
                    "peek_and_count datagram_boundaries",
                    "Gives the unread bytes, or the size of the next datagram.")
              .on_hosts(),
      }};
  for (const auto& rows : {interface_rows(), general_option_rows(), tcp_option_rows(), tuning_option_rows()})
    section.rows.insert(section.rows.end(), rows.begin(), rows.end());
  section.rows.push_back(
      refused({"getsockopt setsockopt"}, ENOPROTOOPT, "As on a kernel without this option.").on_hosts());
  return section;
}

}  // namespace pawl::sim::external
