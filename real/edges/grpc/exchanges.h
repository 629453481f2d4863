#pragma once
// All Exchange streams of a server, and which of them have answers to write. Safe in any thread.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

namespace pawl::real::api {

class Exchange;

class Exchanges {
 public:
  void add(std::shared_ptr<Exchange> exchange);
  void remove(const std::shared_ptr<Exchange>& exchange);
  /// The stream has answers; they leave with the next flush().
  void touch(std::shared_ptr<Exchange> exchange);
  /// Writes what the touched streams have gathered.
  void flush();
  /// Whether no stream has answers that did not leave yet.
  bool are_drained() const;
  /// So many bytes of answers more, or less, wait for their streams.
  void hold(std::uint64_t bytes) { held_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  void let_go(std::uint64_t bytes) { held_bytes_.fetch_sub(bytes, std::memory_order_relaxed); }
  bool has_room() const { return held_bytes_.load(std::memory_order_relaxed) < kHeldBytesMax; }
  /// Asks every stream to write what it has and to end.
  void end_all();

 private:
  static constexpr std::uint64_t kHeldBytesMax = 256U << 20U;

  std::atomic<std::uint64_t> held_bytes_ = 0;
  mutable std::mutex mutex_;
  std::set<std::shared_ptr<Exchange>> all_;
  std::vector<std::shared_ptr<Exchange>> touched_;
};

}  // namespace pawl::real::api
