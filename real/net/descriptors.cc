#include "real/net/descriptors.h"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>

#include "real/base/clock.h"

namespace pawl::real {
namespace {

/// The store's files (256 at most), the members' connections (64), gRPC's own, those who watch
/// (kHttpReserved), the four ports' queues (36), logs and terminals.
constexpr std::size_t kReserved = 480;
constexpr std::size_t kHttpReserved = 64;
constexpr std::size_t kEachMin = 16;

ConnectionLimits connection_limits(std::size_t descriptors, ConnectionLimits wanted, bool uses_tls) {
  // For unfinished handshakes.
  if (uses_tls) descriptors -= descriptors / 6;
  const std::size_t left = descriptors > kReserved ? descriptors - kReserved : 0;
  const std::size_t http = std::min(wanted.http, kHttpReserved + left / 8);
  const std::size_t rest = std::min(wanted.rest, left / 4);
  const std::size_t etcd = std::min(wanted.etcd, left / 4);
  const std::size_t shared = left - rest - etcd - (std::max(http, kHttpReserved) - kHttpReserved);
  return {.resp = std::clamp(shared / 4 * 3, kEachMin, wanted.resp),
          .grpc = std::clamp(shared / 4, kEachMin, wanted.grpc),
          .http = http,
          .rest = std::max(rest, kEachMin),
          .etcd = std::max(etcd, kEachMin),
          .data_ports = std::max(shared + rest + etcd, kEachMin)};
}

}  // namespace

ConnectionLimits share_descriptors(ConnectionLimits wanted, bool uses_tls) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  // More than anybody needs is a burden for some libraries, which close every number at a start.
  const rlim_t enough = std::min<rlim_t>(limit.rlim_max, 1U << 16U);
  if (limit.rlim_cur < enough) {
    limit.rlim_cur = enough;
    ::setrlimit(RLIMIT_NOFILE, &limit);
    ::getrlimit(RLIMIT_NOFILE, &limit);
  }
  return connection_limits(static_cast<std::size_t>(std::min<rlim_t>(limit.rlim_cur, 1U << 20U)), wanted,
                           uses_tls);
}

Descriptors count_descriptors() {
  thread_local Descriptors counted;
  thread_local Instant holds_until;
  const Instant now = read_monotonic();
  if (now < holds_until) return counted;
  holds_until = now + seconds(1);
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  counted = {.open = 0, .max = static_cast<std::size_t>(limit.rlim_cur)};
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/fd", error), end; !error && it != end;
       it.increment(error))
    ++counted.open;
  return counted;
}

}  // namespace pawl::real
