#pragma once
// All Exchange streams of a server, and which of them have answers to write. Safe in any thread.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "core/base/time.h"

namespace pawl::real::api {

class Exchange;

class Exchanges {
 public:
  struct Limits {
    std::uint64_t held_bytes_max = 0;
    std::uint64_t calls_max = 0;
    /// How long a client may leave a message where it is, as long as there is room.
    Duration unread_max;
  };
  /// Before the first stream, and later from the thread of sweep().
  void allow(const Limits& limits) {
    held_bytes_max_ = limits.held_bytes_max;
    calls_max_ = limits.calls_max;
    unread_max_ = limits.unread_max;
  }

  void add(std::shared_ptr<Exchange> exchange);
  void remove(const std::shared_ptr<Exchange>& exchange);
  /// The stream has answers; they leave with the next flush().
  void touch(std::shared_ptr<Exchange> exchange);
  /// Writes what the touched streams have gathered.
  void flush();
  /// Ends the streams that nobody reads, if it is time to look: else a few could keep all the room for ever.
  /// This and sweep_at() belong to one thread.
  void sweep(Instant now);
  Instant sweep_at() const { return held_bytes() > 0 ? next_sweep_ : kNever; }
  /// Whether no stream has answers that did not leave yet.
  bool are_drained() const;
  /// The streams hold so many bytes more, or less: of calls that are not answered, and answers not sent.
  void hold(std::uint64_t bytes) { held_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  void let_go(std::uint64_t bytes) { held_bytes_.fetch_sub(bytes, std::memory_order_relaxed); }
  std::uint64_t held_bytes() const { return held_bytes_.load(std::memory_order_relaxed); }
  std::uint64_t held_bytes_max() const { return held_bytes_max_; }
  bool has_room() const { return held_bytes() < held_bytes_max_; }
  /// Not even for what is small.
  bool is_exhausted() const { return held_bytes() >= 2 * held_bytes_max_; }
  /// A stream has taken up a call, or has its answer.
  void begin_call() { calls_.fetch_add(1, std::memory_order_relaxed); }
  void end_call() { calls_.fetch_sub(1, std::memory_order_relaxed); }
  std::uint64_t calls() const { return calls_.load(std::memory_order_relaxed); }
  std::uint64_t calls_max() const { return calls_max_; }
  /// Asks every stream to write what it has and to end.
  void end_all();

 private:
  std::set<std::shared_ptr<Exchange>> all() const;

  std::atomic<std::uint64_t> held_bytes_max_ = 0;
  std::atomic<std::uint64_t> calls_max_ = 0;
  Duration unread_max_;
  Instant next_sweep_;
  std::atomic<std::uint64_t> held_bytes_ = 0;
  std::atomic<std::uint64_t> calls_ = 0;
  mutable std::mutex mutex_;
  std::set<std::shared_ptr<Exchange>> all_;
  std::vector<std::shared_ptr<Exchange>> touched_;
};

}  // namespace pawl::real::api
