#pragma once
// Reports what a long blocking task is doing.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <stop_token>
#include <string_view>
#include <thread>
#include <utility>

namespace pawl::real {

/// Calls `report` from a background thread every two seconds, so a short task reports nothing.
class ProgressReporter {
 public:
  using Report = std::function<void(std::string_view phase, std::int64_t elapsed_seconds)>;

  /// Phases are string literals.
  ProgressReporter(const char* phase, Report report)
      : phase_(phase),
        report_(std::move(report)),
        thread_([this](const std::stop_token& stop) { run(stop); }) {}

  void enter(const char* phase) { phase_ = phase; }
  /// Safe in any thread.
  std::string_view phase() const { return phase_.load(); }
  void finish() { thread_.request_stop(); }

 private:
  void run(const std::stop_token& stop) const {
    using std::chrono::steady_clock;
    const auto began = steady_clock::now();
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any sleep;
    while (!sleep.wait_for(lock, stop, std::chrono::seconds(2), [&] { return stop.stop_requested(); }))
      report_(phase(), (steady_clock::now() - began) / std::chrono::seconds(1));
  }

  std::atomic<const char*> phase_;
  Report report_;
  std::jthread thread_;
};

}  // namespace pawl::real
