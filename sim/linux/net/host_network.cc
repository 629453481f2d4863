#include "sim/linux/net/host_network.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <span>
#include <system_error>

#include "core/base/check.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/spare_descriptors.h"
#include "sim/linux/net/segmentation.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kFirstEphemeralPort = 32'768;
constexpr std::uint64_t kEphemeralPorts = 28'232;
constexpr int kBacklogMax = 4096;
constexpr std::size_t kSocketsMax = 1'000'000;

void require_socket(bool is_ok, const char* what) {
  if (!is_ok)
    throw CannotSimulate(
        fmt::format("cannot simulate a socket: {}: {}", what, std::generic_category().message(errno)));
}

bool is_open_listener(const Socket& socket) {
  return socket.role == Socket::Role::Listener && socket.end.is_open();
}

bool overlap(const Socket& one, Address address, const Socket& other) {
  const auto both_serve = [&](bool is_v6) {
    return serves_version(one, address, is_v6) && serves_version(other, other.local, is_v6);
  };
  return (one.role == Socket::Role::Datagram) == (other.role == Socket::Role::Datagram) &&
         address.port == other.local.port &&
         (address.ip == other.local.ip || address.ip == 0 || other.local.ip == 0) &&
         (both_serve(false) || both_serve(true));
}

}  // namespace

HostNetwork::HostNetwork(const Identity& identity, Choices& choices, std::uint64_t segment_size)
    : identity_(identity),
      choices_(choices),
      segment_size_(segment_size),
      meeting_(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)),
      poller_(epoll_create1(EPOLL_CLOEXEC)) {
  require_socket(poller_.is_open(), "epoll_create1");
  // An address without a name lets the kernel choose an unused abstract one.
  meeting_address_.sun_family = AF_UNIX;
  auto* const address = reinterpret_cast<sockaddr*>(&meeting_address_);
  socklen_t size = sizeof meeting_address_;
  require_socket(::bind(meeting_.get(), address, sizeof(sa_family_t)) == 0 &&
                     ::listen(meeting_.get(), SOMAXCONN) == 0 &&
                     getsockname(meeting_.get(), address, &size) == 0,
                 "listen");
  meeting_address_size_ = size;
}

Socket& HostNetwork::create() {
  if (sockets_.size() >= kSocketsMax)
    throw CannotSimulate(fmt::format("a host has made more than {} sockets since it started", kSocketsMax));
  const int id = static_cast<int>(sockets_.size()) + 1;
  Socket& socket = sockets_[id];
  socket.id = id;
  unconnected_.push_back(&socket);
  return touch(socket);
}

Socket& HostNetwork::touch(Socket& socket) {
  touched_.insert(socket.id);
  return socket;
}

void HostNetwork::attach(Socket& socket, const std::string& name, pid_t process) {
  PAWL_CHECK(!socket.end.is_open());
  // Any process of the real machine could have connected.
  for (ucred peer{}; peer.pid != process;) {
    socket.end = FileDescriptor(accept4(meeting_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    socklen_t size = sizeof peer;
    require_socket(
        socket.end.is_open() && getsockopt(socket.end.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0,
        "accept");
  }
  require_spare_descriptors(socket.end);
  setsockopt(socket.end.get(), SOL_SOCKET, SO_SNDBUF, &kStandInBufferSize, sizeof kStandInBufferSize);
  epoll_event event{EPOLLIN, {.fd = socket.id}};
  require_socket(epoll_ctl(poller_.get(), EPOLL_CTL_ADD, socket.end.get(), &event) == 0, "epoll_ctl");
  ids_by_name_[name] = socket.id;
  socket.stand_in_inode = std::stoull(name.substr(name.find('[') + 1));
  socket.listener = 0;
  fill_stand_in(socket);
}

int HostNetwork::id_of(const std::string& name) const {
  const auto found = ids_by_name_.find(name);
  return found == ids_by_name_.end() ? 0 : found->second;
}

Address HostNetwork::redirected(Address address) const {
  for (const auto& [from, to] : redirects_)
    if (from.ip == address.ip && (from.port == 0 ? !address.is_v6 : from.port == address.port))
      return {to.ip, to.port == 0 ? address.port : to.port, address.is_v6};
  return address;
}

int HostNetwork::bind(Socket& socket, Address address) {
  if (!is_loopback(address.ip)) address = redirected(address);
  if (socket.local.port != 0) return -EINVAL;
  if (address.ip != 0 && !is_loopback(address.ip) && address.ip != own_ip()) return -EADDRNOTAVAIL;
  if (address.port == 0) address.port = free_port();
  if (is_in_use(socket, address)) return -EADDRINUSE;
  socket.local = address;
  return 0;
}

int HostNetwork::listen(Socket& socket, int backlog) {
  if (socket.role == Socket::Role::Stream) return -EINVAL;
  if (socket.local.port == 0) socket.local.port = free_port();
  if (is_in_use(socket, socket.local)) return -EADDRINUSE;
  socket.role = Socket::Role::Listener;
  socket.backlog_max =
      static_cast<std::size_t>(backlog < 0 ? kBacklogMax : std::min(backlog, kBacklogMax)) + 1;
  return 0;
}

/// Gives the socket a port if it has none, and returns the address from which it reaches `to`. A wildcard in
/// `to` becomes the loopback address.
std::expected<Address, int> HostNetwork::route(Socket& socket, Address& to) {
  if (to.ip == 0) to.ip = INADDR_LOOPBACK;
  to = redirected(to);
  if ((!is_loopback(to.ip) && host_with_ip(to.ip) >= identity_.host_count) ||
      !serves_version(socket, socket.local, to.is_v6))
    return std::unexpected(-ENETUNREACH);
  if (is_loopback(socket.local.ip) && !is_local(to)) return std::unexpected(-EINVAL);
  if (socket.local.port == 0) socket.local.port = free_port();
  if (socket.local.ip != 0) return socket.local;
  return Address{is_loopback(to.ip) ? INADDR_LOOPBACK : own_ip(), socket.local.port, to.is_v6};
}

int HostNetwork::connect(Socket& socket, Address address) {
  PAWL_CHECK(socket.role == Socket::Role::Unused);
  const auto from = route(socket, address);
  if (!from) return from.error();
  socket.local = *from;
  const std::uint64_t number =
      std::uint64_t{identity_.index} << 56U | identity_.life << 32U | static_cast<std::uint64_t>(socket.id);
  begin_connection(socket, {number, true, socket.local, address});
  socket.is_connecting = true;
  return 0;
}

void HostNetwork::will_write(Socket& socket, std::uint64_t size) {
  // Linux's loopback interface delivers a write at once, and has segments of 64 KiB.
  if (socket.connection && !socket.is_connecting && socket.end.is_open() &&
      !is_local(socket.connection->self().remote))
    plan_segments(socket, {.write_size = size, .segment_size = segment_size_}, choices_);
  ++socket.write_count;
}

bool HostNetwork::is_in_use(const Socket& socket, Address address) {
  // The other socket may just have been closed.
  drain_all();
  const auto both_have = [&](const Socket& other, int option) {
    return socket.option(SOL_SOCKET, option, 0) != 0 && other.option(SOL_SOCKET, option, 0) != 0;
  };
  return std::ranges::any_of(unconnected_, [&](const Socket* other) {
    return other != &socket && other->end.is_open() && overlap(socket, address, *other) &&
           !both_have(*other, SO_REUSEPORT) && (is_open_listener(*other) || !both_have(*other, SO_REUSEADDR));
  });
}

std::uint16_t HostNetwork::free_port() {
  constexpr std::uint64_t kPortsPerLife = 1'009;
  std::uint16_t port = 0;
  const auto has_port = [&](const Socket* other) { return other->local.port == port; };
  do {
    port = static_cast<std::uint16_t>(kFirstEphemeralPort +
                                      (identity_.life * kPortsPerLife + port_count_++) % kEphemeralPorts);
  } while (std::ranges::any_of(unconnected_, has_port));
  return port;
}

void HostNetwork::begin_connection(Socket& socket, const Endpoint& self) {
  socket.role = Socket::Role::Stream;
  std::erase(unconnected_, &socket);
  socket.local = self.local;
  socket.remote = self.remote;
  socket.connection = std::make_unique<TcpConnection>(self);
  socket.connection->set_timeouts(timeouts_of(socket));
  PAWL_CHECK(connected_.emplace(std::pair(self.connection, self.is_initiator), &socket).second);
}

/// There are several only with SO_REUSEPORT. As on Linux, those with the exact address come first.
Socket* HostNetwork::listener_at(Address address) {
  std::vector<Socket*> found;
  for (const std::uint32_t ip : {address.ip, std::uint32_t{INADDR_ANY}}) {
    std::ranges::copy_if(unconnected_, std::back_inserter(found), [&](const Socket* socket) {
      return is_open_listener(*socket) && socket->local.port == address.port && socket->local.ip == ip &&
             serves_version(*socket, socket->local, address.is_v6);
    });
    if (!found.empty()) return found[found.size() == 1 ? 0 : choices_.choose("tcp.listener", found.size())];
  }
  return nullptr;
}

void HostNetwork::receive(Segment segment, std::int64_t now) {
  if (segment.kind == Segment::Kind::Datagram || segment.kind == Segment::Kind::Refusal)
    return receive_datagram(std::move(segment));
  const Endpoint self = segment.sender.peer();
  if (const auto known = connected_.find({self.connection, self.is_initiator}); known != connected_.end())
    return touch(*known->second).connection->receive(std::move(segment), now);
  if (segment.kind == Segment::Kind::Reset) return;
  const bool is_syn = segment.kind == Segment::Kind::Syn;
  const std::uint32_t peer = host_with_ip(self.remote.ip);
  const Address loopback{INADDR_LOOPBACK, self.local.port, self.local.is_v6};
  const Socket* listener =
      is_syn && !is_local(self.remote) && peer >= first_local_host_ ? listener_at(loopback) : nullptr;
  const bool seems_local = listener != nullptr;
  if (is_syn && !seems_local) listener = listener_at(self.local);
  if (listener == nullptr) return outgoing_.push_back({.kind = Segment::Kind::Reset, .sender = self});
  // As on Linux, the peer tries again later.
  if (listener->backlog.size() >= listener->backlog_max) return;
  Socket& socket = create();
  socket.family = listener->family;
  socket.listener = listener->id;
  socket.options = listener->options;
  socket.is_connect_reported = true;
  begin_connection(socket, self);
  if (!seems_local) return;
  socket.local = loopback;
  // Two hosts may use the same port, but two peers of one address never do.
  constexpr std::uint32_t kPortsPerPeer = 900;
  socket.remote = {INADDR_LOOPBACK,
                   static_cast<std::uint16_t>(kFirstEphemeralPort + peer * kPortsPerPeer +
                                              self.remote.port % kPortsPerPeer),
                   self.remote.is_v6};
}

bool HostNetwork::exchange(std::int64_t now) {
  for (auto timer = timers_.begin(); timer != timers_.end() && timer->first <= now; ++timer)
    touched_.insert(timer->second);
  drain_all();
  for (bool has_looped = true; has_looped;) {
    for (const int id : std::vector(touched_.begin(), touched_.end())) {
      const Socket& listener = sockets_.at(id);
      if (listener.role != Socket::Role::Listener || listener.end.is_open()) continue;
      for (const auto& [key, socket] : connected_)
        if (socket->listener == id) touch(*socket);
    }
    // This touches listeners.
    for (const int id : touched_)
      if (Socket& socket = sockets_.at(id); socket.listener != 0) queue_for_accept(socket);
    for (const int id : std::exchange(touched_, {})) {
      Socket& socket = sockets_.at(id);
      has_news_ |= fill_stand_in(socket);
      if (socket.connection) socket.connection->emit(now, outgoing_);
      if (socket.connection && socket.connection->state() == TcpConnection::State::Closed)
        has_news_ |= fill_stand_in(socket);
      remove_if_done(socket);
      plan_next_visit(socket);
    }
    has_looped = false;
    for (Segment& segment : take_segments()) {
      const bool stays = is_local(segment.sender.remote);
      has_looped |= stays;
      stays ? receive(std::move(segment), now) : outgoing_.push_back(std::move(segment));
    }
    // An acknowledgement may have made room for what waits in a stand-in.
    if (has_looped) drain_all();
  }
  return std::exchange(has_news_, false);
}

void HostNetwork::drain_all() {
  thread_local std::vector<epoll_event> events;
  events.resize(std::max(events.size(), unconnected_.size() + connected_.size() + 1));
  const int count = epoll_wait(poller_.get(), events.data(), static_cast<int>(events.size()), 0);
  require_socket(count >= 0, "epoll_wait");
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
    Socket& socket = sockets_.at(event.data.fd);
    // A child of another thread may still hold an end that is closed here.
    if (!socket.end.is_open()) continue;
    has_news_ |= drain_stand_in(touch(socket), static_cast<short>(event.events));
    // The end of a stream stays readable. A close is reported anyway.
    epoll_event none{0, {.fd = socket.id}};
    if (socket.has_read_end && socket.end.is_open())
      epoll_ctl(poller_.get(), EPOLL_CTL_MOD, socket.end.get(), &none);
  }
}

void HostNetwork::plan_next_visit(Socket& socket) {
  const TcpConnection* const connection = socket.connection.get();
  const std::int64_t deadline = connection != nullptr ? connection->deadline() : INT64_MAX;
  if (deadline != socket.planned_at) {
    timers_.erase({std::exchange(socket.planned_at, deadline), socket.id});
    if (deadline != INT64_MAX) timers_.emplace(deadline, socket.id);
  }
  if (connection == nullptr) return;
  // Nothing tells when a full stand-in has room again. A failed handshake must still leave its listener.
  const bool has_failed_early =
      socket.listener != 0 && !socket.is_in_backlog && connection->state() == TcpConnection::State::Closed;
  if (has_failed_early || (socket.end.is_open() && socket.has_unpassed_bytes())) touch(socket);
}

void HostNetwork::queue_for_accept(Socket& socket) {
  Socket& listener = sockets_.at(socket.listener);
  const TcpConnection::State state = socket.connection->state();
  if (!is_open_listener(listener) || (state == TcpConnection::State::Closed && !socket.is_in_backlog)) {
    socket.listener = 0;
    socket.connection->abort();
  } else if (state == TcpConnection::State::Established && !std::exchange(socket.is_in_backlog, true)) {
    touch(listener).backlog.push_back(socket.id);
  }
}

void HostNetwork::remove_if_done(Socket& socket) {
  if (socket.end.is_open() || socket.listener != 0) return;
  if (socket.role != Socket::Role::Stream) std::erase(unconnected_, &socket);
  if (!socket.connection || socket.connection->state() != TcpConnection::State::Closed) return;
  connected_.erase({socket.connection->self().connection, socket.connection->self().is_initiator});
  socket.connection.reset();
}

std::int64_t HostNetwork::deadline() const {
  std::int64_t next = timers_.empty() ? INT64_MAX : timers_.begin()->first;
  for (const int id : touched_)
    if (const auto& connection = sockets_.at(id).connection) next = std::min(next, connection->deadline());
  return next;
}

void HostNetwork::reset_connections_with(std::uint32_t host) {
  for (const auto& [key, socket] : connected_)
    if (socket->connection->self().remote.ip == ip_of_host(host)) touch(*socket).connection->abort();
}

bool HostNetwork::is_open(std::uint64_t connection) const {
  const auto found = connected_.find({connection, true});
  return found != connected_.end() && found->second->end.is_open();
}

void HostNetwork::reset(std::uint64_t connection) {
  touch(*connected_.at({connection, true})).connection->abort();
}

void HostNetwork::set_withheld(std::uint64_t connection, bool is_withheld) {
  if (is_open(connection)) touch(*connected_.at({connection, true})).is_withheld = is_withheld;
}

void HostNetwork::set_filter(std::uint64_t connection, std::shared_ptr<InboxFilter> filter) {
  if (is_open(connection)) touch(*connected_.at({connection, true})).filter = std::move(filter);
}

std::vector<const Socket*> HostNetwork::open_sockets() const {
  std::vector<const Socket*> sockets;
  for (const Socket* socket : unconnected_) {
    const bool is_bound_for_datagrams = socket->role == Socket::Role::Datagram && socket->local.port != 0;
    if (is_open_listener(*socket) || (socket->end.is_open() && is_bound_for_datagrams))
      sockets.push_back(socket);
  }
  for (const auto& [key, socket] : connected_)
    if (socket->end.is_open()) sockets.push_back(socket);
  std::ranges::sort(sockets, {}, &Socket::id);
  return sockets;
}

bool HostNetwork::is_listening(std::uint16_t port) const {
  return std::ranges::any_of(unconnected_, [&](const Socket* socket) {
    return is_open_listener(*socket) && (port == 0 || socket->local.port == port);
  });
}

std::set<std::uint16_t> HostNetwork::listening_ports() const {
  std::set<std::uint16_t> ports;
  for (const Socket* socket : unconnected_)
    if (is_open_listener(*socket)) ports.insert(socket->local.port);
  return ports;
}

}  // namespace pawl::sim::external
