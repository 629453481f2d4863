#include "sim/linux/sockets/sockets.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>

#include "core/base/check.h"
#include "sim/linux/machine/machine.h"
#include "sim/linux/sockets/interfaces.h"
#include "sim/linux/sockets/socket_addresses.h"
#include "sim/linux/sockets/socket_options.h"
#include "sim/linux/sockets/socket_refusal.h"

namespace pawl::sim::external {
namespace {

static_assert(kFillerSize <= sizeof SharedData::polls && IOV_MAX * sizeof(iovec) <= sizeof SharedData::polls);

/// A stand-in would give the meeting point as the sender's address. TCP gives none.
bool asks_for_sender(const Tracee& thread) {
  return thread.call() == SYS_recvmsg || (thread.call() == SYS_recvfrom && thread.argument(4) != 0);
}

/// With this flag TCP drops the bytes, and does not touch the buffers.
bool discards(const Tracee& thread) {
  return is_receiving(thread) && (transfer_flags(thread) & MSG_TRUNC) != 0;
}

/// Buffers of the same total size, as far as one call takes them. Each is the second half of
/// SharedData::polls.
std::vector<iovec> discarding_buffers(Tracer& tracer, const std::vector<iovec>& buffers) {
  auto& polls = tracer.shared().polls;
  constexpr std::size_t kSize = sizeof polls / 2;
  static_assert(IOV_MAX * sizeof(iovec) <= kSize);
  auto* const place = reinterpret_cast<void*>(tracer.address_of(&polls[polls.size() / 2]));
  std::vector<iovec> pieces;
  for (const iovec& buffer : buffers)
    for (std::size_t at = 0; at < buffer.iov_len && pieces.size() < IOV_MAX; at += kSize)
      pieces.push_back({place, std::min(kSize, buffer.iov_len - at)});
  return pieces;
}

/// Every read becomes a recvmsg and every write a sendmsg, which can be told not to wait.
std::int64_t transfer_in_program(Tracer& tracer, Thread& thread, std::vector<iovec> buffers) {
  if (discards(thread)) buffers = discarding_buffers(tracer, buffers);
  SharedData& shared = tracer.shared();
  std::memcpy(shared.polls.data(), buffers.data(), buffers.size() * sizeof(iovec));
  msghdr message{};
  message.msg_iov = reinterpret_cast<iovec*>(tracer.address_of(&shared.polls));
  message.msg_iovlen = buffers.size();
  std::memcpy(shared.words.data(), &message, sizeof message);
  const bool is_read = is_receiving(thread);
  // A write that has moved some bytes returns their number, and raises no SIGPIPE.
  const int flags = transfer_flags(thread) | (!is_read && thread.transferred > 0 ? MSG_NOSIGNAL : 0);
  return tracer.inject(thread, is_read ? SYS_recvmsg : SYS_sendmsg,
                       {thread.argument(0), tracer.address_of(&shared.words),
                        static_cast<std::uint64_t>((flags & (MSG_PEEK | MSG_NOSIGNAL)) | MSG_DONTWAIT)});
}

void store_no_sender(const Tracee& thread) {
  if (thread.call() == SYS_recvfrom) return thread.store(thread.argument(5), socklen_t{0});
  finish_message(thread, thread.argument(1), {});
}

}  // namespace

void Sockets::refuse(Thread& thread) const { refuse_socket_call(thread, parts_.streams); }

void Sockets::create(Thread& thread) {
  if (parts_.host == nullptr) return refuse(thread);
  const int family = thread.int_argument(0);
  const int flags = thread.int_argument(1) & (SOCK_NONBLOCK | SOCK_CLOEXEC);
  const int type = thread.int_argument(1) & ~flags;
  const int protocol = thread.int_argument(2);
  if (family == AF_UNIX) return;
  if (family == AF_NETLINK) {
    if (protocol != NETLINK_ROUTE)
      return thread.decline(EPROTONOSUPPORT, fmt::format("netlink protocol {}", protocol));
  } else if (family != AF_INET && family != AF_INET6) {
    return thread.decline(EAFNOSUPPORT, fmt::format("address family {}", family));
  } else if (type != SOCK_STREAM && type != SOCK_DGRAM) {
    return thread.decline(type == SOCK_RAW ? EPERM : ESOCKTNOSUPPORT, fmt::format("socket type {}", type));
  } else if (protocol != 0 && protocol != (type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP)) {
    return thread.decline(EPROTONOSUPPORT, fmt::format("IP protocol {}", protocol));
  }
  Socket& socket = network().create();
  socket.family = family;
  socket.local = {.ip = family == AF_NETLINK ? kNetlinkPort : 0, .is_v6 = family == AF_INET6};
  if (family == AF_NETLINK || type == SOCK_DGRAM) socket.role = Socket::Role::Datagram;
  thread.answer(make_stand_in(thread, socket, flags));
}

/// The program connects an AF_UNIX socket to the supervisor. That needs neither pidfd_getfd nor a namespace.
std::int64_t Sockets::make_stand_in(Thread& thread, Socket& socket, int flags) {
  Tracer& tracer = parts_.tracer;
  const std::int64_t result =
      tracer.inject(thread, SYS_socket, {AF_UNIX, static_cast<std::uint64_t>(SOCK_STREAM | flags), 0});
  if (result < 0) return result;
  const auto descriptor = static_cast<std::uint64_t>(result);
  auto& words = tracer.shared().words;
  words[0] = kStandInBufferSize;
  tracer.inject(thread, SYS_setsockopt,
                {descriptor, SOL_SOCKET, SO_SNDBUF, tracer.address_of(&words), sizeof(int)});
  std::memcpy(words.data(), &network().meeting_point(), network().meeting_point_size());
  errno = static_cast<int>(-tracer.inject(
      thread, SYS_connect, {descriptor, tracer.address_of(&words), network().meeting_point_size()}));
  require_success(errno == 0, "connecting a socket to the simulator");
  // The address differs between runs, so it must not stay in the program's memory.
  words = {};
  network().attach(socket, std::filesystem::read_symlink(descriptor_path(thread, static_cast<int>(result))),
                   thread.group->pid);
  return result;
}

std::optional<OpenFile> Sockets::socket_file(Thread& thread) {
  if (parts_.host == nullptr) {
    refuse(thread);
    return std::nullopt;
  }
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  // For any other descriptor the kernel gives the right error.
  return file.kind == OpenFile::Kind::Socket || file.kind == OpenFile::Kind::Channel ? std::optional(file)
                                                                                     : std::nullopt;
}

void Sockets::bind(Thread& thread, const OpenFile& file) {
  if (file.kind == OpenFile::Kind::Channel) return parts_.local->bind(thread);
  Socket& socket = network().at(file.number);
  // The interfaces never change, so there is nothing to tell a subscriber.
  if (socket.family == AF_NETLINK) return thread.answer(0);
  const auto address = load_address(thread, socket, thread.argument(1), thread.int_argument(2));
  thread.answer(address ? network().bind(socket, *address) : address.error());
}

void Sockets::listen(Thread& thread, const OpenFile& file) {
  if (file.kind == OpenFile::Kind::Channel) return parts_.local->listen(thread);
  Socket& socket = network().at(file.number);
  thread.answer(socket.role == Socket::Role::Datagram ? -EOPNOTSUPP
                                                      : network().listen(socket, thread.int_argument(1)));
}

void Sockets::connect(Thread& thread, const OpenFile& file) {
  if (file.kind == OpenFile::Kind::Channel)
    return parts_.local->wait(thread, may_wait(thread, file) ? channel_timeout(thread, SO_SNDTIMEO) : 0);
  Socket& socket = network().at(file.number);
  socket.role == Socket::Role::Datagram ? connect_datagrams(thread, socket) : connect_stream(thread, file);
}

void Sockets::connect_datagrams(Thread& thread, Socket& socket) {
  if (socket.family == AF_NETLINK) return thread.answer(0);
  if (thread.load<sa_family_t>(thread.argument(1)) == AF_UNSPEC) {
    HostNetwork::disconnect_datagrams(socket);
    return thread.answer(0);
  }
  const auto address = load_address(thread, socket, thread.argument(1), thread.int_argument(2));
  const int result = address ? network().connect_datagrams(socket, *address) : address.error();
  if (result == -ENETUNREACH) thread.note_gap(unreachable_text(*address));
  thread.answer(result);
}

void Sockets::accept(Thread& thread, const OpenFile& file) {
  if (file.kind == OpenFile::Kind::Channel)
    return parts_.local->wait(thread, may_wait(thread, file) ? channel_timeout(thread, SO_RCVTIMEO) : 0);
  if (network().at(file.number).role == Socket::Role::Datagram) return thread.answer(-EOPNOTSUPP);
  wait(thread, file, SO_RCVTIMEO);
}

void Sockets::report_name(Thread& thread, const OpenFile& file) {
  if (file.kind == OpenFile::Kind::Channel) return parts_.local->report_name(thread);
  const Socket& socket = network().at(file.number);
  const bool is_connected = socket.role == Socket::Role::Datagram
                                ? socket.remote.port != 0
                                : socket.connection && !socket.is_connecting;
  if (thread.call() == SYS_getpeername && !is_connected) return thread.answer(-ENOTCONN);
  store_socket_address(
      thread, thread.argument(1), thread.argument(2),
      address_bytes(socket,
                    network().shown(thread.call() == SYS_getpeername ? socket.remote : socket.local)));
  thread.answer(0);
}

void Sockets::transfer_many(Thread& thread) {
  const Socket* const socket = socket_of(thread);
  if (socket == nullptr || socket->role != Socket::Role::Datagram)
    return thread.decline(ENOSYS, "sendmmsg or recvmmsg without UDP");
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  thread.call() == SYS_recvmmsg ? read(thread, file) : write(thread, file);
}

void Sockets::count_unread(Thread& thread) {
  const Socket* const socket = socket_of(thread);
  if (socket == nullptr || socket->role != Socket::Role::Datagram) return;
  thread.store(thread.argument(2),
               socket->datagrams.empty() ? 0 : static_cast<int>(socket->datagrams.front().bytes.size()));
  thread.answer(0);
}

Socket* Sockets::socket_of(Thread& thread) const {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  return file.kind == OpenFile::Kind::Socket ? &network().at(file.number) : nullptr;
}

void Sockets::shut_down(Thread& thread) {
  parts_.threads.note_io();
  Socket* const socket = socket_of(thread);
  const int how = thread.int_argument(1);
  has_channel_shutdowns_ |= socket == nullptr;
  // The kernel refuses the calls that are invalid.
  if (socket == nullptr || (how != SHUT_RD && how != SHUT_WR && how != SHUT_RDWR)) return;
  switch (socket->role) {
    case Socket::Role::Unused: return thread.answer(-ENOTCONN);
    case Socket::Role::Listener:
      thread.answer(socket->end.is_open() ? 0 : -ENOTCONN);
      if (how != SHUT_WR) socket->end = FileDescriptor();
      return;
    case Socket::Role::Datagram:
      socket->is_shut_for_reading |= how != SHUT_WR;
      socket->is_shut_for_writing |= how != SHUT_RD;
      parts_.tracer.perform(thread);
      // Linux shuts it down even if it reports this error.
      return thread.answer(socket->remote.port == 0 ? -ENOTCONN : 0);
    case Socket::Role::Stream:
      if (!socket->connection || socket->connection->state() != TcpConnection::State::SynSent) return;
      socket->connection->fail(ECONNRESET);
      fill_stand_in(*socket);
      return thread.answer(0);
  }
}

void Sockets::report_option(Thread& thread) {
  Socket* const socket = socket_of(thread);
  if (socket == nullptr) return;
  // This clears the stand-in's own error.
  if (socket->error != 0 && thread.int_argument(2) == SO_ERROR) parts_.tracer.perform(thread);
  report_socket_option(thread, *socket);
}

void Sockets::report_peer(Thread& thread) {
  const bool is_tcp = socket_of(thread) != nullptr;
  const std::int64_t result = parts_.tracer.perform(thread);
  thread.answer(result);
  if (result != 0) return;
  const std::size_t size = std::min<std::size_t>(sizeof(ucred), thread.load<socklen_t>(thread.argument(4)));
  ucred peer{};
  thread.read(thread.argument(3), &peer, size);
  const pid_t real_id = peer.pid;
  const auto process = std::ranges::find(parts_.threads.groups(), real_id, &Group::pid);
  peer.pid = process == parts_.threads.groups().end() ? ThreadTable::kOutsideId : process->id;
  if (parts_.host != nullptr) peer = parts_.local->credentials_of(real_id);
  if (is_tcp || real_id == 0) peer = {0, UINT32_MAX, UINT32_MAX};
  thread.write(thread.argument(3), &peer, size);
}

void Sockets::note_timeout_option(Thread& thread) {
  has_channel_timeouts_ |= thread.call() == SYS_setsockopt && socket_of(thread) == nullptr;
}

std::int64_t Sockets::channel_timeout(Thread& thread, int option) {
  if (!has_channel_timeouts_) return kForever;
  auto& words = parts_.tracer.shared().words = {0, 0, sizeof(timeval)};
  parts_.tracer.inject(thread, SYS_getsockopt,
                       {thread.argument(0), SOL_SOCKET, static_cast<std::uint64_t>(option),
                        parts_.tracer.address_of(words.data()), parts_.tracer.address_of(&words[2])});
  timeval timeout{};
  std::memcpy(&timeout, words.data(), sizeof timeout);
  return nanoseconds_of(timeout) == 0 ? kForever : nanoseconds_of(timeout);
}

void Sockets::connect_stream(Thread& thread, const OpenFile& file) {
  Socket& socket = network().at(file.number);
  const bool is_new = socket.role == Socket::Role::Unused;
  if (is_new) {
    const auto address = load_address(thread, socket, thread.argument(1), thread.int_argument(2));
    const int result = address ? network().connect(socket, *address) : address.error();
    if (result == -ENETUNREACH) thread.note_gap(unreachable_text(*address));
    if (result < 0) return thread.answer(result);
    parts_.tracer.inject(thread, SYS_sendto,
                         {thread.argument(0), parts_.tracer.address_of(&parts_.tracer.shared().polls),
                          kFillerSize, MSG_DONTWAIT | MSG_NOSIGNAL, 0, 0});
  }
  if (socket.role == Socket::Role::Listener || socket.is_connect_reported) return thread.answer(-EISCONN);
  if (socket.is_connecting && !may_wait(thread, file))
    return thread.answer(is_new ? -EINPROGRESS : -EALREADY);
  wait(thread, file, SO_SNDTIMEO);
}

void Sockets::read(Thread& thread, const OpenFile& file) {
  const Socket& socket = network().at(file.number);
  if (socket.role == Socket::Role::Datagram) return parts_.datagrams.read(thread, file);
  if (socket.role != Socket::Role::Stream) return thread.answer(-ENOTCONN);
  // As on Linux when there is neither urgent data nor a queued error.
  if ((transfer_flags(thread) & MSG_OOB) != 0) return thread.answer(-EINVAL);
  if ((transfer_flags(thread) & MSG_ERRQUEUE) != 0) return thread.answer(-EAGAIN);
  if (may_wait(thread, file) || asks_for_sender(thread) || discards(thread) || !socket.end.is_open())
    return wait(thread, file, SO_RCVTIMEO);
  // The kernel makes the call. Time must pass, or a loop of such reads would keep the data from arriving.
  parts_.clock.advance_to(parts_.clock.now() + kClockReadCost);
}

void Sockets::write(Thread& thread, const OpenFile& file) {
  Socket& socket = network().at(file.number);
  if ((transfer_flags(thread) & MSG_OOB) != 0) return thread.decline(EOPNOTSUPP, "MSG_OOB");
  if ((transfer_flags(thread) & MSG_FASTOPEN) != 0) return thread.decline(EOPNOTSUPP, "MSG_FASTOPEN");
  if (thread.call() == SYS_pwrite64 || thread.call() == SYS_pwritev) return thread.answer(-ESPIPE);
  if (socket.role == Socket::Role::Datagram) return parts_.datagrams.write(thread, socket);
  if (socket.role != Socket::Role::Stream) return thread.answer(-EPIPE);
  std::uint64_t size = 0;
  for (const iovec& buffer : buffers_of(thread)) size += std::min<std::uint64_t>(buffer.iov_len, INT_MAX);
  network().will_write(socket, size);
  // Control messages could pass descriptors to the supervisor, so sendmsg is not left to the kernel either.
  if (may_wait(thread, file) || thread.call() == SYS_sendmsg || names_destination(thread) ||
      socket.is_connecting || !socket.end.is_open())
    return wait(thread, file, SO_SNDTIMEO);
  parts_.clock.advance_to(parts_.clock.now() + kClockReadCost);
}

std::optional<SiteSend> Sockets::send_of(Thread& thread) const {
  constexpr std::size_t kReadMax = 64U << 10U;
  const std::int64_t call = thread.call();
  if (call != SYS_write && call != SYS_writev && call != SYS_sendto && call != SYS_sendmsg)
    return std::nullopt;
  const Socket* const socket = socket_of(thread);
  if (socket == nullptr || !socket->connection || !socket->connection->self().is_initiator ||
      socket->is_connecting || !socket->end.is_open())
    return std::nullopt;
  SiteSend send{socket->connection->self(), next_offset(*socket), {}};
  for (const iovec& buffer : buffers_of(thread)) {
    const std::size_t at = send.bytes.size();
    send.bytes.resize(at + std::min(buffer.iov_len, kReadMax - at));
    if (at < send.bytes.size() && !thread.read(reinterpret_cast<std::uint64_t>(buffer.iov_base),
                                               &send.bytes[at], send.bytes.size() - at))
      return std::nullopt;
  }
  return send;
}

void Sockets::wait(Thread& thread, const OpenFile& file, int timeout_option) {
  const std::int64_t timeout =
      nanoseconds_of(network().at(file.number).option(SOL_SOCKET, timeout_option, timeval{}));
  parts_.waits.begin(thread, *this, !may_wait(thread, file) ? 0 : timeout == 0 ? kForever : timeout);
}

void Sockets::try_call(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  // Another thread has closed it, and no descriptor was left to hold it.
  if (file.kind != OpenFile::Kind::Socket) return thread.answer(-EBADF);
  Socket& socket = network().at(file.number);
  if (thread.call() == SYS_accept || thread.call() == SYS_accept4) return try_accept(thread, socket);
  if (socket.is_connecting) return;
  if (thread.call() != SYS_connect) return try_transfer(thread, file);
  socket.is_connect_reported = socket.connection != nullptr && socket.end.is_open();
  const int error = std::exchange(socket.error, 0);
  thread.answer(socket.is_connect_reported ? 0 : error != 0 ? -error : -ECONNABORTED);
}

/// A small write can succeed although the stand-in does not poll as writable.
std::optional<std::vector<pollfd>> Sockets::awaited(Thread& thread) {
  const bool is_accept = thread.call() == SYS_accept || thread.call() == SYS_accept4;
  if (!is_accept && !is_receiving(thread)) return std::nullopt;
  return std::vector<pollfd>{{thread.int_argument(0), POLLIN, 0}};
}

void Sockets::time_out(Thread& thread) {
  thread.answer(thread.call() == SYS_connect ? -EINPROGRESS : -EAGAIN);
}

void Sockets::try_accept(Thread& thread, Socket& listener) {
  if (listener.role != Socket::Role::Listener || !listener.end.is_open()) return thread.answer(-EINVAL);
  if (listener.announced == 0) return;
  PAWL_CHECK(listener.announced <= listener.backlog.size());
  Socket& socket = network().at(listener.backlog.front());
  const int flags = thread.call() == SYS_accept4 ? thread.int_argument(3) : 0;
  const std::int64_t result = make_stand_in(thread, socket, flags & (SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (result >= 0) {
    listener.backlog.pop_front();
    --listener.announced;
    parts_.tracer.inject(
        thread, SYS_recvfrom,
        {thread.argument(0), parts_.tracer.address_of(&parts_.tracer.shared().words), 1, MSG_DONTWAIT, 0, 0});
    store_socket_address(thread, thread.argument(1), thread.argument(2),
                         address_bytes(socket, network().shown(socket.remote)));
  }
  thread.answer(result);
}

void Sockets::try_transfer(Thread& thread, const OpenFile& file) {
  Socket& socket = network().at(file.number);
  const bool is_read = is_receiving(thread);
  // A write that has moved some bytes leaves the error to the next call.
  if (!is_read && socket.error != 0 && thread.transferred > 0) return thread.answer(0);
  // With EPIPE the kernel's own answer is right, and it adds SIGPIPE.
  if (!is_read && socket.error != 0 && socket.error != EPIPE)
    return thread.answer(-std::exchange(socket.error, 0));
  std::vector<iovec> buffers = remaining_buffers(thread);
  if (buffers.empty()) return thread.answer(0);
  const int flags = transfer_flags(thread);
  const int copy = discards(thread) ? -1 : parts_.waits.copy_of(thread, thread.int_argument(0));
  const auto on_copy = copy < 0 ? std::nullopt : transfer_on_copy(thread, copy, buffers);
  std::int64_t result = on_copy ? *on_copy : transfer_in_program(parts_.tracer, thread, std::move(buffers));
  if (result == -EAGAIN) return;
  if ((result == 0 || result == -ECONNRESET) && thread.transferred == 0) {
    // The stand-in only knows that its other end is gone.
    const int error = std::exchange(socket.error, 0);
    result = is_read && error == EPIPE ? 0 : !is_read && error == 0 ? -EPIPE : -error;
  }
  if (result >= 0 && asks_for_sender(thread)) store_no_sender(thread);
  if (result > 0 && may_wait(thread, file) &&
      (!is_read || (flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL)) {
    thread.transferred += static_cast<std::uint64_t>(result);
    // A stream that has ended brings no further news, so the next try must come at once.
    if (!remaining_buffers(thread).empty()) return is_read ? try_transfer(thread, file) : void();
  }
  thread.answer(result);
}

}  // namespace pawl::sim::external
