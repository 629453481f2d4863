#pragma once
// The clients whose requests wait in the state machine's queue for a transaction's hold. Every replica learns
// the outcomes from its log, so these clients survive a leader change.

#include <cstdint>
#include <map>
#include <optional>

#include "core/node/group/waiting.h"

namespace pawl::node {

class QueuedWaiters {
 public:
  /// Tickets and deadlines ascend.
  void add(std::uint64_t ticket, const Waiter& waiter, Instant deadline) {
    waiting_[ticket] = {waiter, deadline};
  }

  std::optional<Waiter> take(std::uint64_t ticket) {
    const auto found = waiting_.extract(ticket);
    return found ? std::optional(found.mapped().waiter) : std::nullopt;
  }
  std::optional<Waiter> take_expired(Instant now) {
    return next_deadline() <= now ? take(waiting_.begin()->first) : std::nullopt;
  }

  Instant next_deadline() const { return waiting_.empty() ? kNever : waiting_.begin()->second.deadline; }
  std::uint64_t count() const { return waiting_.size(); }

 private:
  struct Entry {
    Waiter waiter;
    Instant deadline;
  };
  std::map<std::uint64_t, Entry> waiting_;
};

}  // namespace pawl::node
