#include "sim/linux/machine/resource_limits.h"

#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace pawl::sim::external {
namespace {

/// The others count real CPU time, or the resources of the real user.
constexpr std::array kEnforcedLimits{RLIMIT_NOFILE, RLIMIT_FSIZE, RLIMIT_STACK, RLIMIT_DATA, RLIMIT_AS};

rlimit initial_limit(int resource) {
  switch (resource) {
    case RLIMIT_NOFILE: return {kProgramDescriptors, kProgramDescriptors};
    case RLIMIT_STACK: return {8U << 20U, RLIM_INFINITY};
    case RLIMIT_CORE: return {0, RLIM_INFINITY};
    case RLIMIT_NPROC:
    case RLIMIT_SIGPENDING: return {32'768, 32'768};
    case RLIMIT_MSGQUEUE: return {819'200, 819'200};
    case RLIMIT_NICE:
    case RLIMIT_RTPRIO: return {0, 0};
    default: return {RLIM_INFINITY, RLIM_INFINITY};
  }
}

/// The real hard limit stays, because only root could raise it again.
void enforce_limit(pid_t process, __rlimit_resource resource, rlim_t value) {
  rlimit real{};
  if (prlimit(process, resource, nullptr, &real) != 0) return;
  real.rlim_cur = std::min(value, real.rlim_max);
  prlimit(process, resource, &real, nullptr);
}

}  // namespace

void apply_initial_limits() {
  for (const auto resource : kEnforcedLimits) enforce_limit(0, resource, initial_limit(resource).rlim_cur);
}

rlimit limit_of(const Group& process, int resource) {
  const auto changed = process.limits.find(resource);
  return changed == process.limits.end() ? initial_limit(resource) : changed->second;
}

void set_limit(Group& process, int resource, rlimit limit) {
  process.limits[resource] = limit;
  for (const auto enforced : kEnforcedLimits)
    if (enforced == resource) enforce_limit(process.pid, enforced, limit.rlim_cur);
}

void exchange_limit(ThreadTable& threads, Thread& thread) {
  const bool has_process = thread.call() == SYS_prlimit64;
  Group* const process = threads.process_for(thread, has_process ? thread.int_argument(0) : 0);
  const int resource = thread.int_argument(has_process ? 1 : 0);
  const std::uint64_t wanted = has_process                      ? thread.argument(2)
                               : thread.call() == SYS_setrlimit ? thread.argument(1)
                                                                : 0;
  const std::uint64_t old = has_process                      ? thread.argument(3)
                            : thread.call() == SYS_getrlimit ? thread.argument(1)
                                                             : 0;
  if (process == nullptr || process->has_ended) return thread.answer(-ESRCH);
  if (resource < 0 || resource >= RLIM_NLIMITS) return thread.answer(-EINVAL);
  const rlimit before = limit_of(*process, resource);
  if (wanted != 0) {
    rlimit limit{};
    if (!thread.read(wanted, &limit, sizeof limit)) return thread.answer(-EFAULT);
    if (limit.rlim_cur > limit.rlim_max) return thread.answer(-EINVAL);
    if (limit.rlim_max > before.rlim_max && resource == RLIMIT_NOFILE && !process->limits.contains(resource))
      thread.note_gap("more than 4096 descriptors");
    if (limit.rlim_max > before.rlim_max) return thread.answer(-EPERM);
    set_limit(*process, resource, limit);
  }
  thread.store(old, before);
  thread.answer(0);
}

}  // namespace pawl::sim::external
