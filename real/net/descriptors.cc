#include "real/net/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace pawl::real {
namespace {

/// The store's files (256 at most), the members' connections (64), gRPC's own, logs and terminals.
constexpr std::size_t kReserved = 448;
constexpr std::size_t kEachMin = 16;
constexpr std::size_t kRespMax = 10'000;
/// Each takes two descriptors.
constexpr std::size_t kGrpcMax = 2'000;

}  // namespace

ConnectionLimits connection_limits(std::size_t descriptors) {
  const std::size_t shared = descriptors > kReserved ? descriptors - kReserved : 0;
  return {.resp = std::clamp(shared / 4 * 3, kEachMin, kRespMax),
          .grpc = std::clamp(shared / 8, kEachMin, kGrpcMax)};
}

ConnectionLimits share_descriptors() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  // More than anybody needs is a burden for some libraries, which close every number at a start.
  const rlim_t wanted = std::min<rlim_t>(limit.rlim_max, 1U << 16U);
  if (limit.rlim_cur < wanted) {
    limit.rlim_cur = wanted;
    ::setrlimit(RLIMIT_NOFILE, &limit);
    ::getrlimit(RLIMIT_NOFILE, &limit);
  }
  return connection_limits(static_cast<std::size_t>(std::min<rlim_t>(limit.rlim_cur, 1U << 20U)));
}

}  // namespace pawl::real
