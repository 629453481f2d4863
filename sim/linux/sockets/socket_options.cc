#include "sim/linux/sockets/socket_options.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <utility>

#include "sim/linux/descriptors/transfer_call.h"
#include "sim/linux/net/segmentation.h"

namespace pawl::sim::external {
namespace {

using OptionName = std::pair<int, int>;

/// Linux reports any value of these but 0 as 1.
constexpr std::array<OptionName, 12> kSwitches{{{IPPROTO_IP, IP_PKTINFO},
                                                {IPPROTO_IPV6, IPV6_V6ONLY},
                                                {IPPROTO_IPV6, IPV6_RECVPKTINFO},
                                                {SOL_SOCKET, SO_REUSEADDR},
                                                {SOL_SOCKET, SO_REUSEPORT},
                                                {SOL_SOCKET, SO_KEEPALIVE},
                                                {SOL_SOCKET, SO_BROADCAST},
                                                {SOL_SOCKET, SO_OOBINLINE},
                                                {IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT},
                                                {IPPROTO_TCP, TCP_NODELAY},
                                                {IPPROTO_TCP, TCP_CORK},
                                                {IPPROTO_TCP, TCP_QUICKACK}}};

/// What Linux stores for this value. Nothing if it refuses the value.
std::optional<int> stored_number(OptionName option, int value) {
  constexpr int kSecondsMax = 32'767;
  constexpr int kProbesMax = 127;
  constexpr int kSegmentSizeMin = 88;
  const auto within = [&](int least, int most) {
    return value >= least && value <= most ? std::optional(value) : std::nullopt;
  };
  if (std::ranges::count(kSwitches, option) > 0) return value != 0 ? 1 : 0;
  const auto [level, name] = option;
  if (level == SOL_SOCKET && (name == SO_SNDBUF || name == SO_RCVBUF))
    return 2 * std::clamp(value, 0, INT_MAX / 2);
  if (level != IPPROTO_TCP) return value;
  if (name == TCP_KEEPIDLE || name == TCP_KEEPINTVL) return within(1, kSecondsMax);
  if (name == TCP_KEEPCNT) return within(1, kProbesMax);
  if (name == TCP_MAXSEG && value != 0) return within(kSegmentSizeMin, kSecondsMax);
  return name == TCP_USER_TIMEOUT ? within(0, INT_MAX) : value;
}

void set_option(Thread& thread, Socket& socket, OptionName option, std::size_t size) {
  if (thread.int_argument(4) < static_cast<int>(size)) return thread.answer(-EINVAL);
  std::string value(size, '\0');
  if (!thread.read(thread.argument(3), value.data(), value.size())) return thread.answer(-EFAULT);
  if (size == sizeof(int)) {
    const std::optional<int> number = stored_number(option, thread.load<int>(thread.argument(3)));
    if (!number) return thread.answer(-EINVAL);
    // A stand-in polls as readable with a single byte.
    if (option == OptionName(SOL_SOCKET, SO_RCVLOWAT) && *number > 1)
      return thread.decline(ENOPROTOOPT, "SO_RCVLOWAT above 1");
    value = raw_bytes(*number);
  }
  socket.options[option] = std::move(value);
  if (socket.connection) socket.connection->set_timeouts(timeouts_of(socket));
  thread.answer(0);
}

void answer_with_option(Thread& thread, std::string value) {
  value.resize(std::min<std::size_t>(value.size(), thread.load<socklen_t>(thread.argument(4))));
  thread.store(thread.argument(4), static_cast<socklen_t>(value.size()));
  thread.answer(thread.write(thread.argument(3), value.data(), value.size()) ? 0 : -EFAULT);
}

int reported_value(Socket& socket, int name) {
  switch (name) {
    case SO_ERROR: return std::exchange(socket.error, 0);
    case SO_TYPE: return socket.role == Socket::Role::Datagram ? SOCK_DGRAM : SOCK_STREAM;
    case SO_DOMAIN: return socket.family;
    case SO_PROTOCOL:
      return socket.family == AF_NETLINK             ? 0
             : socket.role == Socket::Role::Datagram ? IPPROTO_UDP
                                                     : IPPROTO_TCP;
    default: return socket.role == Socket::Role::Listener ? 1 : 0;
  }
}

}  // namespace

void access_socket_option(Thread& thread, Socket& socket, OptionForm form) {
  const OptionName option{thread.int_argument(1), thread.int_argument(2)};
  if ((option.first == IPPROTO_TCP && socket.role == Socket::Role::Datagram) ||
      (option.first == IPPROTO_IPV6 && socket.family != AF_INET6))
    return thread.answer(thread.call() == SYS_setsockopt ? -ENOPROTOOPT : -EOPNOTSUPP);
  if (thread.call() == SYS_setsockopt) return set_option(thread, socket, option, form.size);
  const auto stored = socket.options.find(option);
  std::string value = stored != socket.options.end() ? stored->second : raw_bytes(form.initial);
  value.resize(form.size);
  answer_with_option(thread, std::move(value));
}

void report_socket_option(Thread& thread, Socket& socket) {
  answer_with_option(thread, raw_bytes(reported_value(socket, thread.int_argument(2))));
}

void report_tcp_state(Thread& thread, const Socket& socket) {
  constexpr unsigned kInitialWindow = 10;
  tcp_info info{};
  info.tcpi_state = socket.role == Socket::Role::Listener    ? TCP_LISTEN
                    : !socket.connection                     ? TCP_CLOSE
                    : socket.is_connecting                   ? TCP_SYN_SENT
                    : socket.connection->has_peer_finished() ? TCP_CLOSE_WAIT
                                                             : TCP_ESTABLISHED;
  info.tcpi_snd_mss = info.tcpi_rcv_mss = info.tcpi_advmss = kEthernetSegmentSize;
  info.tcpi_snd_cwnd = kInitialWindow;
  // Linux gives a listener's queue in these two.
  info.tcpi_unacked = static_cast<unsigned>(socket.backlog.size());
  info.tcpi_sacked = socket.backlog_max == 0 ? 0 : static_cast<unsigned>(socket.backlog_max - 1);
  answer_with_option(thread, raw_bytes(info));
}

void access_congestion_name(Thread& thread, Socket& socket) {
  constexpr std::size_t kNameSize = 16;
  std::string& name = socket.options.try_emplace({IPPROTO_TCP, TCP_CONGESTION}, "cubic").first->second;
  name.resize(kNameSize);
  if (thread.call() == SYS_getsockopt) return answer_with_option(thread, name);
  std::string wanted(std::min<std::size_t>(kNameSize - 1, static_cast<socklen_t>(thread.argument(4))), '\0');
  if (!thread.read(thread.argument(3), wanted.data(), wanted.size())) return thread.answer(-EFAULT);
  name = std::move(wanted);
  thread.answer(0);
}

}  // namespace pawl::sim::external
