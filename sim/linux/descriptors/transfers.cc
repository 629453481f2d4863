#include "sim/linux/descriptors/transfers.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cerrno>

namespace pawl::sim::external {
namespace {

/// Whether a blocking call returns only once it has moved all its bytes.
bool moves_all(const Tracee& thread) {
  const std::int64_t call = thread.call();
  if (call == SYS_recvfrom) return (transfer_flags(thread) & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL;
  return call == SYS_write || call == SYS_writev || call == SYS_sendto;
}

}  // namespace

void Transfers::read(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  const std::int64_t timeout = may_wait(thread, file) ? kForever : 0;
  switch (file.kind) {
    case OpenFile::Kind::Input:
      if (parts_.streams.must_wait(thread)) parts_.waits.begin(thread, parts_.streams, timeout);
      return;
    case OpenFile::Kind::Socket: return parts_.sockets.read(thread, file);
    case OpenFile::Kind::Random: return read_random(thread);
    case OpenFile::Kind::Channel:
      return parts_.waits.begin(thread, *this,
                                timeout == 0 ? 0 : parts_.sockets.channel_timeout(thread, SO_RCVTIMEO));
    default: return;
  }
}

void Transfers::read_random(Thread& thread) {
  std::int64_t total = 0;
  for (const iovec& buffer : buffers_of(thread)) {
    const std::int64_t count =
        parts_.machine.fill_random(thread, reinterpret_cast<std::uint64_t>(buffer.iov_base), buffer.iov_len);
    if (count < 0) return thread.answer(count);
    total += count;
  }
  thread.answer(total);
}

void Transfers::write(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  if (parts_.sockets.local() == nullptr && names_destination(thread)) return parts_.sockets.refuse(thread);
  thread.idle_polls = 0;
  switch (file.kind) {
    case OpenFile::Kind::Output:
    case OpenFile::Kind::Error:
    case OpenFile::Kind::Report: return parts_.streams.capture(thread, file);
    case OpenFile::Kind::Socket: return parts_.sockets.write(thread, file);
    case OpenFile::Kind::Data: return parts_.files.write(thread, file);
    case OpenFile::Kind::Channel:
      if (!may_wait(thread, file))
        return has_envelope(thread) ? parts_.waits.begin(thread, *this, 0) : parts_.threads.note_io();
      return parts_.waits.begin(thread, *this, parts_.sockets.channel_timeout(thread, SO_SNDTIMEO));
    default: return;
  }
}

void Transfers::try_call(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  const std::int64_t result = without_waiting(parts_.tracer, thread, thread.int_argument(0), file, [&] {
    if (thread.transferred > 0) return continue_call(thread);
    return has_envelope(thread) ? parts_.sockets.local()->transfer(thread) : parts_.tracer.perform(thread);
  });
  const bool is_over = result > 0 || (result == -EAGAIN && !may_wait(thread, file));
  if (is_over && is_receiving(thread) && parts_.timers.take_cancellation(thread, thread.int_argument(0)))
    return thread.answer(-ECANCELED);
  if (result == -EAGAIN) {
    const bool is_ended = parts_.sockets.has_channel_shutdowns() && is_receiving(thread) &&
                          may_wait(thread, file) && is_shut_for_reading(parts_.tracer, thread);
    return is_ended ? thread.answer(0) : void();
  }
  parts_.threads.note_io();
  if (result > 0 && file.is_signalfd) correct_signals(thread, static_cast<std::uint64_t>(result));
  if (result > 0 && file.is_inotify)
    parts_.watches.correct_events(thread, static_cast<std::uint64_t>(result));
  if (result > 0 && may_wait(thread, file) && moves_all(thread)) {
    thread.transferred += static_cast<std::uint64_t>(result);
    if (!remaining_buffers(thread).empty()) return;
  }
  thread.answer(result);
}

bool Transfers::has_envelope(const Thread& thread) const {
  return parts_.sockets.local() != nullptr && LocalSockets::has_envelope(thread);
}

/// The thread has read so many bytes from a signalfd.
void Transfers::correct_signals(const Thread& thread, std::uint64_t size) const {
  for (const iovec& buffer : buffers_of(thread)) {
    for (std::uint64_t at = 0; size > 0 && at + sizeof(signalfd_siginfo) <= buffer.iov_len;
         at += sizeof(signalfd_siginfo), size -= sizeof(signalfd_siginfo)) {
      const std::uint64_t address = reinterpret_cast<std::uint64_t>(buffer.iov_base) + at;
      auto info = thread.load<signalfd_siginfo>(address);
      parts_.signals.correct(thread, info);
      thread.store(address, info);
    }
  }
}

/// A small write can succeed although the channel does not poll as writable.
std::optional<std::vector<pollfd>> Transfers::awaited(Thread& thread) {
  if (!is_receiving(thread)) return std::nullopt;
  return std::vector<pollfd>{{thread.int_argument(0), POLLIN, 0}};
}

/// Moves more of the first buffer that is not done.
std::int64_t Transfers::continue_call(Thread& thread) {
  const std::vector<iovec> buffers = remaining_buffers(thread);
  if (buffers.empty()) return 0;
  return parts_.tracer.inject(thread, thread.call() == SYS_writev ? SYS_write : thread.call(),
                              {thread.argument(0), reinterpret_cast<std::uint64_t>(buffers.front().iov_base),
                               buffers.front().iov_len});
}

}  // namespace pawl::sim::external
