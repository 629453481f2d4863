#pragma once
// The clock on which a holder counts its lease. Unlike the monotonic clock, it keeps running while the
// machine is suspended, as the cluster's clocks do.

#include <ctime>

#include "core/base/time.h"

namespace pawl::real {

inline constexpr clockid_t kLeaseClock = CLOCK_BOOTTIME;

inline Instant read_lease_clock() {
  timespec now{};
  ::clock_gettime(kLeaseClock, &now);
  return Instant{} + seconds(now.tv_sec) + nanoseconds(now.tv_nsec);
}

}  // namespace pawl::real
