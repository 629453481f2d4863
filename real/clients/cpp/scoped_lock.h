#pragma once
// A lock that a background thread renews until it goes out of scope.

#include <chrono>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>

#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl {

struct LockOptions {
  std::chrono::milliseconds lease{10'000};
  /// How long to wait in the queue. With 0, a held lock fails at once.
  std::chrono::milliseconds wait{0};
  /// Shown to other clients.
  std::string owner{};
  /// More than one makes the lock a semaphore.
  std::uint64_t holders_max = 1;
  /// Selects the separate ephemeral locks, which are lost when the leader changes and cannot be guards.
  bool in_memory = false;
};

/// Made by Client::lock(). Thread-safe.
class ScopedLock {
 public:
  ScopedLock(ScopedLock&&) noexcept;
  /// Ends the previous lock as the destructor does.
  ScopedLock& operator=(ScopedLock&& other) noexcept(false);
  /// Waits up to two seconds for the release, which then continues in the background while the client exists.
  /// In a forked child it does nothing.
  ///
  /// If the lock was lost, this throws std::bad_expected_access<ClientError> with Fenced, as value() would.
  /// It does not if another exception is in flight, after release(), if is_held() or lost() was called
  /// after the loss, or if guard() or lost() has made a call fail. So call release() on a lock whose owner
  /// must not throw, such as a smart pointer.
  ~ScopedLock() noexcept(false);

  /// The fencing token, which is larger than that of every earlier holder.
  std::uint64_t token() const;
  /// For CallOptions::guard and SetKeyRequest::session.
  machine::Guard guard() const;
  /// Reads the clock, so it is also correct just after the process was paused.
  bool is_held() const;
  /// Stops when the lock was broken or only a sixth of the lease is left; on release, only if it had ended.
  /// Its callbacks run on a thread of their own or the releasing one, and must not destroy the lock.
  std::stop_token lost() const;
  /// Changes the owner that other clients see, such as the address of an election's leader.
  ClientResult<void> proclaim(std::string owner, const CallOptions& options = {}) const;
  /// Stops renewing and releases the lock. Fenced if it had already ended.
  ClientResult<void> release(const CallOptions& options = {});

 private:
  friend class Client;
  struct Holding;
  explicit ScopedLock(std::unique_ptr<Holding> holding);

  std::unique_ptr<Holding> holding_;
};

}  // namespace pawl
