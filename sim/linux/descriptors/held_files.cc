#include "sim/linux/descriptors/held_files.h"

#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <set>
#include <utility>

#include "sim/linux/descriptors/transfer_call.h"

namespace pawl::sim::external {
namespace {

/// High, so that the program's next descriptors have the numbers that it expects, but within a common limit.
constexpr std::uint64_t kFirstDuplicate = 960;

/// Of a call that can wait on files. poll and select name theirs in memory.
std::vector<int> descriptor_arguments(std::int64_t call) {
  switch (call) {
    case SYS_read:
    case SYS_readv:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
    case SYS_write:
    case SYS_writev:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_accept:
    case SYS_accept4:
    case SYS_connect:
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
    case SYS_flock:
    case SYS_fcntl: return {0};
    case SYS_sendfile: return {0, 1};
    case SYS_splice: return {0, 2};
    default: return {};
  }
}

}  // namespace

std::vector<HeldFile> hold_files(Tracer& tracer, Thread& thread, std::uint32_t first, std::uint32_t last) {
  const std::vector<int> arguments = descriptor_arguments(thread.call());
  std::vector<pollfd> none;
  std::vector<pollfd>& awaited = thread.awaited ? *thread.awaited : none;
  std::set<int> closed;
  const auto note = [&](int descriptor) {
    if (descriptor >= 0 && static_cast<std::uint32_t>(descriptor) - first <= last - first)
      closed.insert(descriptor);
  };
  for (const int index : arguments) note(thread.int_argument(index));
  for (const pollfd& file : awaited) note(file.fd);
  std::vector<HeldFile> held;
  for (const int descriptor : closed) {
    // A duplicate within the range would be closed too.
    const std::uint64_t least = first == last ? kFirstDuplicate : std::max(kFirstDuplicate, last + 1UL);
    const std::int64_t duplicate =
        least > INT32_MAX ? -1
                          : tracer.inject(thread, SYS_fcntl,
                                          {static_cast<std::uint64_t>(descriptor), F_DUPFD_CLOEXEC, least});
    if (duplicate < 0) continue;
    held.push_back({descriptor, static_cast<int>(duplicate)});
    thread.held_files.push_back(held.back());
    thread.held_call = thread.call();
    for (const int index : arguments)
      if (thread.int_argument(index) == descriptor)
        thread.set_argument(index, static_cast<std::uint64_t>(duplicate));
    for (pollfd& file : awaited)
      if (file.fd == descriptor) file.fd = static_cast<int>(duplicate);
  }
  return held;
}

std::vector<HeldFile> end_holding(Tracer& tracer, Thread& thread) {
  // A read of standard input is left to the kernel, which needs the duplicate.
  if (is_receiving(thread)) thread.answer(tracer.perform(thread));
  for (const int index : descriptor_arguments(thread.held_call))
    for (const HeldFile& file : thread.held_files)
      if (thread.int_argument(index) == file.duplicate)
        thread.set_argument(index, static_cast<std::uint64_t>(file.closed));
  return std::exchange(thread.held_files, {});
}

}  // namespace pawl::sim::external
