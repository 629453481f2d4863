#include "sim/programs/host/cpu_pin.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace pawl::sim::external {
namespace {

bool claim_cpu(const FileDescriptor& claim, int cpu) {
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  fmt::format_to(&name.sun_path[1], "pawl-sim-cpu-{}", cpu);
  return bind(claim.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) == 0;
}

int choose_cpu(const FileDescriptor& claim, const cpu_set_t& allowed, int current) {
  for (int distance = 0; distance < CPU_SETSIZE; ++distance)
    if (const int cpu = (current + distance) % CPU_SETSIZE; CPU_ISSET(cpu, &allowed) && claim_cpu(claim, cpu))
      return cpu;
  return current;
}

}  // namespace

CpuPin::CpuPin() : claim_(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  const int current = sched_getcpu();
  if (current < 0 || current >= CPU_SETSIZE || sched_getaffinity(0, sizeof before_, &before_) != 0) return;
  const int cpu = choose_cpu(claim_, before_, current);
  cpu_set_t one{};
  CPU_SET(cpu, &one);
  is_pinned_ = sched_setaffinity(0, sizeof one, &one) == 0;
}

CpuPin::~CpuPin() {
  if (is_pinned_) sched_setaffinity(0, sizeof before_, &before_);
}

}  // namespace pawl::sim::external
