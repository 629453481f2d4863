// The part of HostNetwork that sends and delivers UDP datagrams. Each is one message of the simulated
// network, which may lose, repeat or delay it.

#include <algorithm>
#include <cerrno>
#include <utility>

#include "sim/linux/net/host_network.h"

namespace pawl::sim::external {
namespace {

/// How well the socket fits a datagram; 0: not at all. As on Linux, the most specific one gets it.
int datagram_fit(const Socket& socket, Address from, Address to) {
  const bool is_connected = socket.remote.port != 0;
  if (socket.role != Socket::Role::Datagram || !socket.end.is_open() || socket.local.port != to.port ||
      (socket.local.ip != 0 && socket.local.ip != to.ip) || !serves_version(socket, socket.local, to.is_v6) ||
      (is_connected && socket.remote != from))
    return 0;
  return 1 + (socket.local.ip != 0 ? 1 : 0) + (is_connected ? 1 : 0);
}

}  // namespace

int HostNetwork::connect_datagrams(Socket& socket, Address address) {
  if (socket.unconnected)
    socket.local = {socket.unconnected->ip, socket.local.port, socket.unconnected->is_v6};
  socket.unconnected = socket.local;
  socket.remote = {};
  const auto from = route(socket, address);
  if (!from) return from.error();
  socket.local = *from;
  socket.remote = address;
  return 0;
}

void HostNetwork::disconnect_datagrams(Socket& socket) {
  socket.local = std::exchange(socket.unconnected, std::nullopt).value_or(socket.local);
  socket.remote = {};
}

int HostNetwork::send_datagram(Socket& socket, Address to, std::string bytes) {
  if (to.port == 0) return -EINVAL;
  const auto from = route(socket, to);
  if (!from) return from.error();
  Segment segment{
      .kind = Segment::Kind::Datagram, .sender = {.local = *from, .remote = to}, .bytes = std::move(bytes)};
  if (!is_local(to)) {
    outgoing_.push_back(std::move(segment));
    return 0;
  }
  // The loopback interface delivers at once. The receiver may just have been closed.
  drain_all();
  receive_datagram(std::move(segment));
  return 0;
}

void HostNetwork::receive_datagram(Segment segment) {
  const Address from = segment.sender.local;
  const Address to = segment.sender.remote;
  const bool is_refusal = segment.kind == Segment::Kind::Refusal;
  int best = 1;
  std::vector<Socket*> found;
  for (Socket* socket : unconnected_) {
    // Only a connected socket learns of errors.
    const int fit = is_refusal && socket->remote.port == 0 ? 0 : datagram_fit(*socket, from, to);
    if (fit > best) found.clear();
    if (fit >= best) found.push_back(socket);
    best = std::max(best, fit);
  }
  if (!found.empty()) {
    Socket& socket = *found[found.size() == 1 ? 0 : choices_.choose("udp.receiver", found.size())];
    add_datagram(socket, {from, to, std::move(segment.bytes), is_refusal});
    has_news_ = true;
  } else if (!is_refusal) {
    Segment refusal{.kind = Segment::Kind::Refusal, .sender = segment.sender.peer()};
    is_local(from) ? receive_datagram(std::move(refusal)) : outgoing_.push_back(std::move(refusal));
  }
}

}  // namespace pawl::sim::external
