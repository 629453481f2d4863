#include "sim/linux/net/socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace pawl::sim::external {
namespace {

/// With less than this in it, a stand-in has certainly stayed writable.
constexpr std::size_t kWritableBytes = 4096;
constexpr std::uint32_t kWritableWrites = 12;
/// Each byte that announces a connection takes several hundred bytes of the stand-in's buffer.
constexpr std::size_t kAnnouncedMax = 64;

using Chunk = std::array<char, 64U << 10U>;

/// Linux's default for SO_RCVBUF, and about what it adds to each datagram.
constexpr int kDatagramBufferSize = 212'992;
constexpr std::size_t kDatagramOverhead = 768;

/// For a listener or a datagram socket.
bool announce_arrivals(Socket& socket) {
  const std::size_t before = socket.announced;
  while (socket.announced < std::min(socket.backlog.size() + socket.datagrams.size(), kAnnouncedMax) &&
         send(socket.end.get(), "c", 1, MSG_NOSIGNAL) == 1)
    ++socket.announced;
  return socket.announced != before;
}

bool pass_inbox(Socket& socket) {
  const auto consume = [&](std::size_t size) {
    socket.passed_size += size;
    socket.connection->consume(size);
  };
  if (socket.filter) {
    socket.filter->add(socket.passed_size, socket.connection->inbox());
    consume(socket.connection->inbox().size());
  }
  const std::string& bytes = socket.filter ? socket.filter->output() : socket.connection->inbox();
  if (bytes.empty()) return false;
  const ssize_t count = send(socket.end.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (count < 0 && errno == EAGAIN) return false;
  // Any other error means that the program has shut down reading.
  const std::size_t size = count < 0 ? bytes.size() : static_cast<std::size_t>(count);
  if (socket.filter)
    socket.filter->output().erase(0, size);
  else
    consume(size);
  return true;
}

}  // namespace

bool drain_stand_in(Socket& socket, short events) {
  TcpConnection* const connection = socket.connection.get();
  const bool is_closed = (events & POLLHUP) != 0;
  std::size_t total = 0;
  Chunk chunk;
  const bool is_readable = connection != nullptr && !socket.is_connecting && (events & POLLIN) != 0;
  while (is_readable && !socket.has_read_end && (is_closed || connection->has_room())) {
    const ssize_t count = recv(socket.end.get(), chunk.data(), chunk.size(), 0);
    socket.has_read_end = count == 0;
    if (count <= 0) break;
    connection->write({chunk.data(), static_cast<std::size_t>(count)});
    total += static_cast<std::size_t>(count);
  }
  if (!is_closed) {
    if (socket.has_read_end && connection != nullptr) connection->shut_down();
    if (total == 0) return false;
    return std::exchange(socket.write_count, 0) >= kWritableWrites || total >= kWritableBytes;
  }
  socket.end = FileDescriptor();
  if (connection == nullptr) return false;
  // The kernel marks a close with unread data as an error, just where TCP sends a reset.
  const auto lingering = socket.option(SOL_SOCKET, SO_LINGER, linger{});
  if ((events & POLLERR) != 0 || (lingering.l_onoff != 0 && lingering.l_linger == 0))
    connection->abort();
  else
    connection->close();
  return false;
}

std::uint64_t next_offset(const Socket& socket) {
  int waiting = 0;
  ioctl(socket.end.get(), FIONREAD, &waiting);
  return socket.connection->written() + static_cast<std::uint64_t>(waiting);
}

bool fill_stand_in(Socket& socket) {
  if (!socket.end.is_open()) return false;
  if (socket.role == Socket::Role::Listener) return announce_arrivals(socket);
  const TcpConnection* const connection = socket.connection.get();
  if (connection == nullptr || connection->state() == TcpConnection::State::SynSent) return false;
  const bool has_failed = connection->error() != 0;
  if (socket.is_withheld && !has_failed) return false;
  bool has_news = std::exchange(socket.is_connecting, false);
  if (has_news && !has_failed) {
    Chunk filler;
    recv(socket.end.get(), filler.data(), kFillerSize, 0);
  }
  has_news |= pass_inbox(socket);
  const bool has_more = socket.has_unpassed_bytes() || (socket.filter && socket.filter->is_holding());
  if (connection->state() == TcpConnection::State::Closed && (has_failed || !has_more)) {
    socket.error = connection->error();
    socket.end = FileDescriptor();
    return true;
  }
  if (has_more || !connection->has_peer_finished() || std::exchange(socket.has_passed_end, true))
    return has_news;
  shutdown(socket.end.get(), SHUT_WR);
  return true;
}

TcpTimeouts timeouts_of(const Socket& socket) {
  const auto seconds = [&](int name, int otherwise) {
    return std::max(1, socket.option(IPPROTO_TCP, name, otherwise)) * std::int64_t{1'000'000'000};
  };
  return {.keepalive_idle = socket.option(SOL_SOCKET, SO_KEEPALIVE, 0) != 0 ? seconds(TCP_KEEPIDLE, 7200) : 0,
          .keepalive_interval = seconds(TCP_KEEPINTVL, 75),
          .keepalive_count = socket.option(IPPROTO_TCP, TCP_KEEPCNT, 9),
          .unacknowledged = socket.option(IPPROTO_TCP, TCP_USER_TIMEOUT, 0U) * std::int64_t{1'000'000}};
}

bool serves_version(const Socket& socket, Address bound, bool is_v6) {
  return bound.is_v6 == is_v6 ||
         (bound.is_v6 && bound.ip == 0 && socket.option(IPPROTO_IPV6, IPV6_V6ONLY, 0) == 0);
}

void add_datagram(Socket& socket, Datagram datagram) {
  if (std::cmp_greater(socket.datagram_bytes, socket.option(SOL_SOCKET, SO_RCVBUF, kDatagramBufferSize)))
    return;
  if (datagram.is_refusal && has_refusal(socket)) return;
  socket.datagram_bytes += datagram.bytes.size() + kDatagramOverhead;
  const auto place = datagram.is_refusal ? socket.datagrams.begin() : socket.datagrams.end();
  socket.datagrams.insert(place, std::move(datagram));
  announce_arrivals(socket);
}

void remove_datagram(Socket& socket) {
  socket.datagram_bytes -= socket.datagrams.front().bytes.size() + kDatagramOverhead;
  socket.datagrams.pop_front();
  // A program that has shut down reading gets no announcements.
  if (socket.announced > 0) --socket.announced;
  announce_arrivals(socket);
}

}  // namespace pawl::sim::external
