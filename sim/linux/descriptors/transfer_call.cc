#include "sim/linux/descriptors/transfer_call.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <climits>

namespace pawl::sim::external {

std::vector<iovec> load_buffers(const Tracee& thread, std::uint64_t address, std::uint64_t count) {
  std::vector<iovec> buffers(std::min<std::uint64_t>(count, IOV_MAX));
  thread.read(address, buffers.data(), buffers.size() * sizeof(iovec));
  return buffers;
}

std::vector<iovec> buffers_of(const Tracee& thread) {
  const std::int64_t call = thread.call();
  if (call == SYS_recvmsg || call == SYS_sendmsg) return buffers_of_message(thread, thread.argument(1));
  if (call == SYS_readv || call == SYS_writev || call == SYS_pwritev)
    return load_buffers(thread, thread.argument(1), thread.argument(2));
  return {{reinterpret_cast<void*>(thread.argument(1)), thread.argument(2)}};
}

std::vector<iovec> buffers_of_message(const Tracee& thread, std::uint64_t header) {
  const auto message = thread.load<msghdr>(header);
  return load_buffers(thread, reinterpret_cast<std::uint64_t>(message.msg_iov), message.msg_iovlen);
}

int transfer_flags(const Tracee& thread) {
  switch (thread.call()) {
    case SYS_recvmmsg:
    case SYS_sendmmsg:
    case SYS_recvfrom:
    case SYS_sendto: return thread.int_argument(3);
    case SYS_recvmsg:
    case SYS_sendmsg: return thread.int_argument(2);
    default: return 0;
  }
}

bool is_receiving(const Tracee& thread) {
  const std::int64_t call = thread.call();
  return call == SYS_read || call == SYS_readv || call == SYS_recvfrom || call == SYS_recvmsg;
}

bool may_wait(const Tracee& thread, const OpenFile& file) {
  return (file.flags & O_NONBLOCK) == 0 && (transfer_flags(thread) & MSG_DONTWAIT) == 0;
}

std::vector<iovec> remaining_buffers(const Thread& thread) {
  std::vector<iovec> buffers = buffers_of(thread);
  std::uint64_t skipped = thread.transferred;
  for (iovec& buffer : buffers) {
    const std::uint64_t size = std::min(skipped, buffer.iov_len);
    buffer = {reinterpret_cast<void*>(reinterpret_cast<std::uint64_t>(buffer.iov_base) + size),
              buffer.iov_len - size};
    skipped -= size;
  }
  std::erase_if(buffers, [](const iovec& buffer) { return buffer.iov_len == 0; });
  return buffers;
}

bool names_destination(const Tracee& thread) {
  if (thread.call() == SYS_sendto) return thread.argument(4) != 0;
  return thread.call() == SYS_sendmsg && thread.load<msghdr>(thread.argument(1)).msg_name != nullptr;
}

std::int64_t without_waiting(Tracer& tracer, Thread& thread, int descriptor, const OpenFile& file,
                             const std::function<std::int64_t()>& action) {
  if ((file.flags & O_NONBLOCK) != 0) return action();
  const auto set_flags = [&](int flags) {
    if (fcntl(thread.group->copies.of(descriptor), F_SETFL, flags) == 0) return;
    tracer.inject(thread, SYS_fcntl,
                  {static_cast<std::uint64_t>(descriptor), F_SETFL, static_cast<std::uint64_t>(flags)});
  };
  set_flags(file.flags | O_NONBLOCK);
  const std::int64_t result = action();
  set_flags(file.flags);
  return result;
}

std::optional<std::int64_t> transfer_on_copy(const Tracee& thread, int copy,
                                             const std::vector<iovec>& buffers) {
  // More than a stand-in holds.
  constexpr std::size_t kBytesMax = 256U << 10U;
  thread_local std::vector<char> bytes(kBytesMax);
  std::size_t size = 0;
  for (const iovec& buffer : buffers) {
    if (buffer.iov_len > INT_MAX) return std::nullopt;
    size = std::min(size + buffer.iov_len, kBytesMax);
  }
  if (!is_receiving(thread)) {
    const iovec here{bytes.data(), size};
    if (process_vm_readv(thread.tid, &here, 1, buffers.data(), buffers.size(), 0) !=
        static_cast<ssize_t>(size))
      return std::nullopt;
    const ssize_t count = send(copy, bytes.data(), size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0 && errno == EPIPE) return std::nullopt;
    return count < 0 ? -errno : count;
  }
  // The bytes must stay in the socket if the program's buffer is not mapped.
  const ssize_t count = recv(copy, bytes.data(), size, MSG_DONTWAIT | MSG_PEEK);
  if (count <= 0) return count < 0 ? -errno : 0;
  const iovec here{bytes.data(), static_cast<std::size_t>(count)};
  if (process_vm_writev(thread.tid, &here, 1, buffers.data(), buffers.size(), 0) != count)
    return std::nullopt;
  return (transfer_flags(thread) & MSG_PEEK) != 0 ? count
                                                  : recv(copy, bytes.data(), here.iov_len, MSG_DONTWAIT);
}

bool is_shut_for_reading(Tracer& tracer, Thread& thread) {
  pollfd& file = tracer.shared().polls[0] = {thread.int_argument(0), POLLRDHUP, 0};
  tracer.inject(thread, SYS_poll, {tracer.address_of(&file), 1, 0});
  return (file.revents & POLLRDHUP) != 0;
}

void store_socket_address(const Tracee& thread, std::uint64_t place, std::uint64_t size_place,
                          const std::string& address) {
  if (place == 0) return;
  thread.write(place, address.data(),
               std::min<std::size_t>(address.size(), thread.load<socklen_t>(size_place)));
  thread.store(size_place, static_cast<socklen_t>(address.size()));
}

void finish_message(const Tracee& thread, std::uint64_t header, const Envelope& envelope) {
  auto message = thread.load<msghdr>(header);
  const bool fits = envelope.control.size() <= message.msg_controllen;
  message.msg_controllen = fits ? envelope.control.size() : 0;
  message.msg_flags = envelope.flags | (fits ? 0 : MSG_CTRUNC);
  if (message.msg_controllen > 0)
    thread.write(reinterpret_cast<std::uint64_t>(message.msg_control), envelope.control.data(),
                 message.msg_controllen);
  thread.store(header, message);
  store_socket_address(thread, reinterpret_cast<std::uint64_t>(message.msg_name),
                       header + offsetof(msghdr, msg_namelen), envelope.sender);
}

}  // namespace pawl::sim::external
