#include "sim/linux/tracing/call_log.h"

#include <fmt/format.h>
#include <sys/syscall.h>

#include <utility>

#include "sim/linux/call_table.h"

namespace pawl::sim::external {
namespace {

/// 0 for a call without one.
std::uint64_t size_argument(const Tracee& thread) {
  const std::int64_t call = thread.call();
  const bool has_size = call == SYS_read || call == SYS_write || call == SYS_pwrite64 ||
                        call == SYS_recvfrom || call == SYS_sendto;
  return has_size ? thread.argument(2) : 0;
}

}  // namespace

void CallLog::add(const Thread& thread, std::int64_t now) {
  ++count_;
  const std::uint64_t size = size_argument(thread);
  hash_.add(static_cast<std::uint64_t>(thread.id))
      .add(static_cast<std::uint64_t>(thread.call()))
      .add(static_cast<std::uint64_t>(now))
      .add(size);
  if (!is_listing_) return;
  std::string detail = size == 0 ? "" : fmt::format(" of {} bytes", size);
  if (thread.call() == SYS_open || thread.call() == SYS_openat)
    detail = " of " + thread.read_path(thread.argument(thread.call() == SYS_open ? 0 : 1)).value_or("?");
  lines_.push_back(
      fmt::format("{}{} by thread {} at {} ns", system_call_name(thread.call()), detail, thread.id, now));
}

void CallLog::move_to(ProcessOutput& output) {
  output.call_count = std::exchange(count_, 0);
  output.call_hash = std::exchange(hash_, {}).finish().low;
  output.calls = std::exchange(lines_, {});
}

}  // namespace pawl::sim::external
