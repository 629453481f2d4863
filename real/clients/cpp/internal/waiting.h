#pragma once
// Durations and cancellable waits. The library's instants are readings of the lease clock.

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "real/base/lease_clock.h"

namespace pawl::client {

/// Limited to 50 years, so that sums cannot overflow.
inline Duration duration_of(std::chrono::milliseconds value) {
  constexpr std::chrono::milliseconds kLongest = std::chrono::years(50);
  return milliseconds(std::clamp(value, -kLongest, kLongest).count());
}

inline Instant now() { return real::read_lease_clock(); }

inline void sleep_until(Instant until, const std::stop_token& stop) {
  // Timers do not run while the machine is suspended, so the clock is read again regularly.
  constexpr Duration kSlice = milliseconds(250);
  std::mutex mutex;
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  while (!stop.stop_requested() && now() < until)
    stopped.wait_for(lock, stop, std::chrono::nanoseconds(std::min(until - now(), kSlice).ns),
                     [] { return false; });
}

}  // namespace pawl::client
