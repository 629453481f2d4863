#include "sim/linux/sockets/socket_refusal.h"

#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

bool has_mapped(pid_t pid, std::string_view file) {
  return std::ranges::any_of(memory_map_of(pid),
                             [&](const MemoryRegion& region) { return region.path.ends_with(file); });
}

/// System libraries try these daemons first, and work without them.
bool is_optional_daemon(const Tracee& thread) {
  sockaddr_un address{};
  thread.read(thread.argument(1), &address, std::min<std::uint64_t>(thread.argument(2), sizeof address - 1));
  const std::string_view path = address.sun_path;
  return address.sun_family == AF_UNIX &&
         (path.contains("/nscd/") || path.contains("/systemd/userdb/") || path.contains("/uuidd/"));
}

}  // namespace

void refuse_socket_call(Thread& thread, const Streams& streams) {
  if (thread.call() == SYS_socket) {
    // The JVM creates sockets to see which protocols exist. Using one is still refused.
    if (thread.int_argument(0) == AF_UNIX || has_mapped(thread.group->pid, "/libjvm.so")) return;
    // Erlang's VM opens one at boot to learn the host name, and can do without.
    if (!streams.has_written_output() && has_mapped(thread.group->pid, "/beam.smp"))
      return thread.answer(-EAFNOSUPPORT);
  }
  if (thread.call() == SYS_connect && is_optional_daemon(thread)) return thread.answer(-ENOENT);
  thread.refuse("sockets are not simulated; nodes must communicate through standard input and output");
}

}  // namespace pawl::sim::external
