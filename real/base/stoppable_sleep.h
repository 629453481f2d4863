#pragma once
// A sleep that ends when its thread is asked to stop.

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

namespace pawl::real {

/// Returns false if a stop was requested.
inline bool sleep_unless_stopped(const std::stop_token& stop, std::chrono::milliseconds duration) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  return !std::condition_variable_any().wait_for(lock, stop, duration, [&] { return stop.stop_requested(); });
}

}  // namespace pawl::real
