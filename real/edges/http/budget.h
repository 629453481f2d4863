#pragma once
// Limits the memory that all clients of a port hold together. Belongs to the port's thread.

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>

#include "core/base/time.h"

namespace pawl::real {

class Reservation;

/// The size of a response is known only after the read. A read that turns out not to fit is therefore
/// dropped, and repeated in its turn. Turns are given one at a time, in order, whenever the budget is not
/// used up.
class Budget {
 public:
  void set_limit(std::uint64_t bytes);
  bool is_full() const { return used >= limit; }
  /// Wakes the reads that have waited since then, without a turn.
  void end_waits(Instant begun_before);
  /// A client that accepts no bytes for this long must not keep the budget from the others.
  bool is_hogged_for(Duration stalled) const { return is_full() && stalled >= seconds(2); }

  // For any thread.
  std::uint64_t reported_use() const { return reported_use_.load(std::memory_order_relaxed); }
  std::uint64_t reported_limit() const { return reported_limit_.load(std::memory_order_relaxed); }

  // Read-only.
  std::uint64_t limit = 0;
  std::uint64_t used = 0;

 private:
  friend class Reservation;

  struct Waiter {
    Reservation* reservation;
    Instant since;
    std::function<void()> wake;
  };

  void give_turn();
  void wake_first();

  std::list<Waiter> waiters_;
  const Reservation* turn_ = nullptr;
  std::atomic<std::uint64_t> reported_use_ = 0;
  std::atomic<std::uint64_t> reported_limit_ = 0;
};

class Reservation {
 public:
  explicit Reservation(Budget& budget) : budget_(budget) {}
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;
  ~Reservation() { release(); }

  std::uint64_t bytes() const { return bytes_; }
  void add(std::uint64_t bytes) { set(bytes_ + bytes); }
  void set(std::uint64_t bytes);
  /// A small reservation always fits, and so does one that has the turn. Any other fits unless the rest have
  /// used up the budget.
  bool fits() const { return bytes_ <= kSmallBytes || has_turn() || budget_.used - bytes_ < budget_.limit; }

  /// Releases the bytes. `wake` runs when the wait ends, possibly at once, and must only schedule work.
  void wait_for_turn(Instant now, std::function<void()> wake);
  bool is_waiting() const { return place_.has_value(); }
  bool has_turn() const { return budget_.turn_ == this; }
  /// Gives up the bytes, and the turn or the wait for it.
  void release();

 private:
  friend class Budget;

  static constexpr std::uint64_t kSmallBytes = 16U << 10U;

  Budget& budget_;
  std::uint64_t bytes_ = 0;
  std::optional<std::list<Budget::Waiter>::iterator> place_;
};

/// Requests have a budget of their own, so that large reads never cause a write to be refused.
struct Buffers {
  Budget requests;
  Budget responses;

  void set_limit(std::uint64_t bytes) {
    requests.set_limit(bytes);
    responses.set_limit(bytes);
  }
};

}  // namespace pawl::real
