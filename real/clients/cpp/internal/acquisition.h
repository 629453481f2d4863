#pragma once
// Acquiring a lock, including the wait in its queue, and releasing it.

#include <optional>
#include <string>

#include "real/clients/cpp/internal/transport.h"

namespace pawl::client {

/// A place in the queue is taken for at most this long at a time, so that a dead waiter soon loses it.
inline constexpr Duration kQueueLease = seconds(5);

struct LockClaim {
  /// Its `wait` is the lease of a place in the queue, which is renewed; 0 to fail if the lock is held.
  machine::LockAcquire request;
  /// How long to stay in the queue.
  Duration wait{};
  std::optional<machine::Guard> guard{};
};

struct LockGrant {
  machine::Lock lock;
  /// The lease counts from this time at the earliest.
  Instant asked;
  bool in_memory = false;

  machine::LockRelease release() const {
    return {.name = lock.name, .token = lock.token, .in_memory = in_memory};
  }
};

/// The policy's deadline includes the wait. Leaves the queue on failure.
ClientResult<LockGrant> acquire_lock(Transport& transport, LockClaim claim, const RetryPolicy& policy);

ClientResult<void> release_lock(Transport& transport, const machine::LockRelease& claim,
                                const RetryPolicy& policy);

/// A release without a result, by Transport::clean_up(). Returns whether its first try found the lock ended.
bool abandon_lock(Transport& transport, const machine::LockRelease& claim, Duration lease);

}  // namespace pawl::client
