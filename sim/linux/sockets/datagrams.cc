#include "sim/linux/sockets/datagrams.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <climits>

#include "sim/linux/sockets/interfaces.h"
#include "sim/linux/sockets/socket_addresses.h"

namespace pawl::sim::external {
namespace {

/// The payload of the largest IPv4 packet.
constexpr std::size_t kDatagramSizeMax = 65'507;

bool has_many(const Thread& thread) { return thread.call() == SYS_sendmmsg || thread.call() == SYS_recvmmsg; }

template <class Payload>
std::string control_message(int level, int type, const Payload& payload) {
  const cmsghdr header{CMSG_LEN(sizeof payload), level, type};
  std::string bytes = raw_bytes(header) + raw_bytes(payload);
  bytes.resize(CMSG_SPACE(sizeof payload));
  return bytes;
}

/// The control messages that tell where the datagram has arrived, if the program has asked for them.
std::string arrival_of(const Socket& socket, Address to) {
  const int interface = is_loopback(to.ip) ? kLoopbackIndex : kEthernetIndex;
  std::string control;
  if (socket.option(IPPROTO_IPV6, IPV6_RECVPKTINFO, 0) != 0)
    control = control_message(IPPROTO_IPV6, IPV6_PKTINFO,
                              in6_pktinfo{ipv6_of(to), static_cast<unsigned>(interface)});
  if (socket.option(IPPROTO_IP, IP_PKTINFO, 0) != 0 && !to.is_v6)
    control += control_message(IPPROTO_IP, IP_PKTINFO, in_pktinfo{interface, {htonl(to.ip)}, {htonl(to.ip)}});
  return control;
}

}  // namespace

std::vector<Datagrams::Slot> Datagrams::slots_of(const Thread& thread) {
  const bool has_header = thread.call() == SYS_sendmsg || thread.call() == SYS_recvmsg;
  if (!has_many(thread)) return {{buffers_of(thread), has_header ? thread.argument(1) : 0}};
  std::vector<Slot> slots;
  for (std::uint64_t i = 0;
       i < std::min<std::uint32_t>(static_cast<std::uint32_t>(thread.argument(2)), IOV_MAX); ++i) {
    const std::uint64_t header = thread.argument(1) + i * sizeof(mmsghdr);
    slots.push_back({buffers_of_message(thread, header), header});
  }
  return slots;
}

void Datagrams::read(Thread& thread, const OpenFile& file) {
  if ((transfer_flags(thread) & MSG_ERRQUEUE) != 0) return thread.answer(-EAGAIN);
  const Socket& socket = parts_.host->network.at(file.number);
  const std::int64_t timeout = nanoseconds_of(socket.option(SOL_SOCKET, SO_RCVTIMEO, timeval{}));
  parts_.waits.begin(thread, *this, !may_wait(thread, file) ? 0 : timeout == 0 ? kForever : timeout);
}

std::optional<std::vector<pollfd>> Datagrams::awaited(Thread& thread) {
  return std::vector<pollfd>{{thread.int_argument(0), POLLIN, 0}};
}

/// recvmmsg returns the datagrams that are there, as with MSG_WAITFORONE.
void Datagrams::try_call(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  // Another thread has closed it, and no descriptor was left to hold it.
  if (file.kind != OpenFile::Kind::Socket) return thread.answer(-EBADF);
  Socket& socket = parts_.host->network.at(file.number);
  if (!socket.end.is_open()) return thread.answer(0);
  if (socket.datagrams.empty())
    return socket.is_shut_for_reading && may_wait(thread, file) ? thread.answer(0) : void();
  transfer_slots(thread, [&](const Slot& slot, bool is_first) -> std::int64_t {
    if (socket.datagrams.empty() || (!is_first && socket.datagrams.front().is_refusal)) return -EAGAIN;
    return receive(thread, socket, slot);
  });
}

std::int64_t Datagrams::receive(Thread& thread, Socket& socket, const Slot& slot) {
  const int flags = transfer_flags(thread);
  const Datagram datagram = socket.datagrams.front();
  if ((flags & MSG_PEEK) == 0 || datagram.is_refusal) take_first(thread, socket);
  if (datagram.is_refusal) return -ECONNREFUSED;
  std::size_t size = 0;
  for (const iovec& buffer : slot.buffers) {
    const std::size_t part = std::min(buffer.iov_len, datagram.bytes.size() - size);
    if (!thread.write(reinterpret_cast<std::uint64_t>(buffer.iov_base), datagram.bytes.data() + size, part))
      return -EFAULT;
    size += part;
  }
  const std::string sender = address_bytes(socket, parts_.host->network.shown(datagram.from));
  if (slot.header != 0)
    finish_message(thread, slot.header,
                   {sender, arrival_of(socket, datagram.to), size < datagram.bytes.size() ? MSG_TRUNC : 0});
  else if (thread.call() == SYS_recvfrom)
    store_socket_address(thread, thread.argument(4), thread.argument(5), sender);
  return static_cast<std::int64_t>((flags & MSG_TRUNC) != 0 ? datagram.bytes.size() : size);
}

void Datagrams::take_first(Thread& thread, Socket& socket) {
  parts_.tracer.inject(
      thread, SYS_recvfrom,
      {thread.argument(0), parts_.tracer.address_of(&parts_.tracer.shared().words), 1, MSG_DONTWAIT, 0, 0});
  remove_datagram(socket);
}

void Datagrams::write(Thread& thread, Socket& socket) {
  if ((transfer_flags(thread) & MSG_MORE) != 0) return thread.decline(EOPNOTSUPP, "MSG_MORE with UDP");
  // Time must pass, or a loop of sends would never end its step.
  parts_.clock.advance_to(parts_.clock.now() + kClockReadCost);
  parts_.threads.note_io();
  transfer_slots(thread, [&](const Slot& slot, bool) { return send(thread, socket, slot); });
}

/// Answers the call. An error ends it, but shows only if it is that of the first slot.
void Datagrams::transfer_slots(Thread& thread, const auto& transfer) {
  std::int64_t count = 0;
  for (const Slot& slot : slots_of(thread)) {
    const std::int64_t size = transfer(slot, count == 0);
    if (!has_many(thread) || (size < 0 && count == 0)) return thread.answer(size);
    if (size < 0) break;
    thread.store(slot.header + offsetof(mmsghdr, msg_len), static_cast<unsigned>(size));
    ++count;
  }
  thread.answer(count);
}

std::int64_t Datagrams::send(Thread& thread, Socket& socket, const Slot& slot) {
  std::string bytes;
  for (const iovec& buffer : slot.buffers) {
    const std::size_t at = bytes.size();
    if (buffer.iov_len > kDatagramSizeMax - at) return -EMSGSIZE;
    bytes.resize(at + buffer.iov_len);
    if (!thread.read(reinterpret_cast<std::uint64_t>(buffer.iov_base), bytes.data() + at, buffer.iov_len))
      return -EFAULT;
  }
  const std::int64_t size = std::ssize(bytes);
  HostNetwork& network = parts_.host->network;
  if (socket.family == AF_NETLINK) {
    for (std::string& reply : answer_netlink(thread, network, bytes))
      add_datagram(socket, {.bytes = std::move(reply)});
    return size;
  }
  msghdr message{};
  if (slot.header != 0) message = thread.load<msghdr>(slot.header);
  const bool is_sendto = thread.call() == SYS_sendto;
  const std::uint64_t name =
      is_sendto ? thread.argument(4) : reinterpret_cast<std::uint64_t>(message.msg_name);
  if (name == 0 && socket.remote.port == 0) return -EDESTADDRREQ;
  const auto to =
      name == 0 ? network.shown(socket.remote)
                : load_address(thread, socket, name,
                               is_sendto ? thread.int_argument(5) : static_cast<int>(message.msg_namelen));
  if (!to) return to.error();
  if (socket.is_shut_for_writing) return -EPIPE;
  if (has_refusal(socket)) {
    take_first(thread, socket);
    return -ECONNREFUSED;
  }
  const int result = network.send_datagram(socket, *to, std::move(bytes));
  if (result == -ENETUNREACH) thread.note_gap(unreachable_text(*to));
  return result < 0 ? result : size;
}

}  // namespace pawl::sim::external
