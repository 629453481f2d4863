#include "sim/linux/descriptors/copies.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "sim/linux/call_table.h"
#include "sim/linux/descriptors/transfer_call.h"
#include "sim/linux/files/named_pipes.h"
#include "sim/linux/net/host_network.h"

namespace pawl::sim::external {
namespace {

/// The bytes pass through SharedData::polls.
constexpr std::uint64_t kCopyChunkSize = sizeof SharedData::polls;
/// Linux copies no more in one call.
constexpr std::uint64_t kCopySizeMax = 0x7ffff000;

}  // namespace

Copies::Request Copies::request_of(Thread& thread) {
  Request request{{thread.int_argument(0), thread.argument(1)},
                  {thread.int_argument(2), thread.argument(3)},
                  thread.argument(4)};
  if (thread.call() == SYS_sendfile)
    request = {{thread.int_argument(1), thread.argument(2)}, {thread.int_argument(0)}, thread.argument(3)};
  request.size = std::min(request.size, kCopySizeMax);
  request.may_wait = thread.call() != SYS_splice || (thread.argument(5) & SPLICE_F_NONBLOCK) == 0;
  for (End* end : {&request.source, &request.target}) {
    end->file = parts_.descriptors.find(thread, end->descriptor);
    struct stat status{};
    if (stat(descriptor_path(thread, end->descriptor).c_str(), &status) == 0)
      end->type = status.st_mode & S_IFMT;
    end->file.flags = flags_of(thread, end->descriptor);
    request.may_wait = request.may_wait && (end->type == S_IFREG || (end->file.flags & O_NONBLOCK) == 0);
  }
  return request;
}

/// The errno with which Linux refuses the call, or 0.
int Copies::error_of(const Thread& thread, const Request& request) {
  const auto& [source, target, size, may_wait] = request;
  if (source.type == 0 || target.type == 0 || (source.file.flags & O_ACCMODE) == O_WRONLY ||
      (target.file.flags & O_ACCMODE) == O_RDONLY)
    return EBADF;
  for (const End& end : {source, target}) {
    std::int64_t offset = 0;
    if (end.offset_address == 0) continue;
    if (end.type == S_IFIFO || end.type == S_IFSOCK) return ESPIPE;
    if (!thread.read(end.offset_address, &offset, sizeof offset)) return EFAULT;
    if (offset < 0) return thread.call() == SYS_copy_file_range ? EOVERFLOW : EINVAL;
  }
  const bool appends = target.type == S_IFREG && (target.file.flags & O_APPEND) != 0;
  if (thread.call() == SYS_copy_file_range)
    return thread.int_argument(5) != 0 || source.type != S_IFREG || target.type != S_IFREG ? EINVAL
           : appends                                                                       ? EBADF
                                                                                           : 0;
  const bool fits = thread.call() == SYS_sendfile ? source.type == S_IFREG
                                                  : source.type == S_IFIFO || target.type == S_IFIFO;
  return fits && !appends ? 0 : EINVAL;
}

void Copies::copy(Thread& thread) {
  using Kind = OpenFile::Kind;
  const Request request = request_of(thread);
  if (const int error = error_of(thread, request)) return thread.answer(-error);
  // Linux gives this error for files that do not support the call, and programs then read and write.
  for (const End& end : {request.source, request.target})
    if (end.file.kind != Kind::Data && end.file.kind != Kind::Socket && end.file.kind != Kind::Channel &&
        (end.file.kind != Kind::Other || end.type != S_IFREG))
      return thread.answer(-EINVAL);
  if (request.target.file.kind == Kind::Data && (request.target.file.flags & O_DSYNC) != 0)
    return thread.decline(EINVAL, fmt::format("{} to a file with O_SYNC", system_call_name(thread.call())));
  // Time must pass, or a loop of such calls would keep the data from moving.
  parts_.clock.advance_to(parts_.clock.now() + kClockReadCost);
  parts_.waits.begin(thread, *this, request.may_wait ? kForever : 0);
}

void Copies::try_call(Thread& thread) {
  const Request request = request_of(thread);
  // Another thread may have closed a descriptor.
  std::int64_t result = -error_of(thread, request);
  while (result >= 0 && thread.transferred < request.size) {
    result = peek(thread, request.source, std::min(kCopyChunkSize, request.size - thread.transferred));
    if (result > 0) result = put(thread, request.target, static_cast<std::uint64_t>(result));
    if (result <= 0) break;
    consume(thread, request.source, static_cast<std::uint64_t>(result));
    thread.transferred += static_cast<std::uint64_t>(result);
    parts_.threads.note_io();
  }
  const bool sends_all = thread.call() == SYS_sendfile && request.may_wait && request.target.type == S_IFSOCK;
  if (result != -EAGAIN || (thread.transferred > 0 && !sends_all)) thread.answer(result);
}

/// Copies up to so many bytes of the source to the shared memory.
std::int64_t Copies::peek(Thread& thread, const End& source, std::uint64_t size) {
  auto& chunk = parts_.tracer.shared().polls;
  const auto descriptor = static_cast<std::uint64_t>(source.descriptor);
  if (source.type == S_IFIFO) {
    const FileDescriptor pipe(
        open(descriptor_path(thread, source.descriptor).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    return peek_into_pipe(pipe.get(), chunk.data(), size);
  }
  if (source.type != S_IFSOCK) {
    const std::uint64_t offset = source.offset_address != 0
                                     ? thread.load<std::uint64_t>(source.offset_address)
                                     : position_of(thread, source.descriptor);
    return parts_.tracer.inject(thread, SYS_pread64,
                                {descriptor, parts_.tracer.address_of(&chunk), size, offset});
  }
  Socket* const socket =
      source.file.kind == OpenFile::Kind::Socket ? &parts_.host->network.at(source.file.number) : nullptr;
  if (socket != nullptr && socket->role != Socket::Role::Stream) return -ENOTCONN;
  const std::int64_t result = parts_.tracer.inject(
      thread, SYS_recvfrom,
      {descriptor, parts_.tracer.address_of(&chunk), size, MSG_PEEK | MSG_DONTWAIT, 0, 0});
  // The stand-in only knows that its other end is gone. The error waits until it can be reported.
  if (socket == nullptr || (result != 0 && result != -ECONNRESET) || thread.transferred > 0) return result;
  const int error = std::exchange(socket->error, 0);
  return error == EPIPE ? 0 : -error;
}

/// Writes up to so many bytes from the shared memory.
std::int64_t Copies::put(Thread& thread, const End& target, std::uint64_t size) {
  const std::uint64_t chunk = parts_.tracer.address_of(&parts_.tracer.shared().polls);
  const auto descriptor = static_cast<std::uint64_t>(target.descriptor);
  if (target.type == S_IFREG) {
    const std::uint64_t offset = target.offset_address != 0
                                     ? thread.load<std::uint64_t>(target.offset_address)
                                     : position_of(thread, target.descriptor);
    if (target.file.kind == OpenFile::Kind::Data)
      size = parts_.files.admit_write(system_call_name(thread.call()), target.file, {offset, offset + size});
    if (size == 0) return -ENOSPC;
    const std::int64_t result = parts_.tracer.inject(
        thread, target.offset_address != 0 ? SYS_pwrite64 : SYS_write, {descriptor, chunk, size, offset});
    if (result > 0) thread.store(target.offset_address, offset + static_cast<std::uint64_t>(result));
    return result;
  }
  Socket* const socket =
      target.file.kind == OpenFile::Kind::Socket ? &parts_.host->network.at(target.file.number) : nullptr;
  if (socket != nullptr) {
    if (socket->role != Socket::Role::Stream) return -EPIPE;
    if (socket->is_connecting) return -EAGAIN;
    if (socket->error != 0 && socket->error != EPIPE) return -std::exchange(socket->error, 0);
    parts_.host->network.will_write(*socket, size);
  }
  return without_waiting(parts_.tracer, thread, target.descriptor, target.file,
                         [&] { return parts_.tracer.inject(thread, SYS_write, {descriptor, chunk, size}); });
}

void Copies::consume(Thread& thread, const End& source, std::uint64_t size) {
  const auto descriptor = static_cast<std::uint64_t>(source.descriptor);
  if (source.offset_address != 0)
    thread.store(source.offset_address, thread.load<std::uint64_t>(source.offset_address) + size);
  else if (source.type == S_IFREG)
    parts_.tracer.inject(thread, SYS_lseek, {descriptor, size, SEEK_CUR});
  else
    parts_.tracer.inject(thread, SYS_read,
                         {descriptor, parts_.tracer.address_of(&parts_.tracer.shared().polls), size});
}

}  // namespace pawl::sim::external
