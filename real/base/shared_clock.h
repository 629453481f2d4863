#pragma once
// The hybrid clock of a node (core/clock/hybrid.h), for all of its threads: microseconds since 1970. Each
// line of the log has a time of its own, and each frame carries one; so the lines of all nodes, sorted by
// their times, stand in an order in which things can have happened, though clocks differ.

#include <atomic>
#include <chrono>
#include <cstdint>

#include "core/clock/hybrid.h"

namespace pawl::real {

class SharedClock {
 public:
  /// What is further ahead of this node's own clock is not taken over: one member with a wrong clock must not
  /// date the lines of all others.
  static constexpr std::int64_t kAheadMax = 1'000'000;

  static std::int64_t read_wall() {
    const auto since = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::microseconds>(since).count();
  }

  /// For what happens now.
  std::int64_t tick(std::int64_t now = read_wall()) {
    std::int64_t newest = newest_.load(std::memory_order_relaxed);
    std::int64_t next = 0;
    do {
      // Only a clock that was set back is so far behind.
      next = newest > now + 2 * kAheadMax ? now : clock::HybridClock(newest).tick(now);
    } while (!newest_.compare_exchange_weak(newest, next, std::memory_order_relaxed));
    return next;
  }
  /// A frame came that was sent at `sent`: what happens here from now on is later.
  void hear(std::int64_t sent, std::int64_t now = read_wall()) {
    std::int64_t newest = newest_.load(std::memory_order_relaxed);
    while (newest < sent && sent <= now + kAheadMax &&
           !newest_.compare_exchange_weak(newest, sent, std::memory_order_relaxed)) {
    }
  }

 private:
  std::atomic<std::int64_t> newest_ = 0;
};

}  // namespace pawl::real
