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

/// Timers do not run while the machine is suspended, so a wait reads the clock again this often.
inline constexpr Duration kClockCheckInterval = milliseconds(250);

inline void sleep_until(Instant until, const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  while (!stop.stop_requested() && now() < until)
    stopped.wait_for(lock, stop, std::chrono::nanoseconds(std::min(until - now(), kClockCheckInterval).ns),
                     [] { return false; });
}

}  // namespace pawl::client
