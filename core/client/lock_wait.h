#pragma once
// Follows one acquisition through a lock's queue until its caller holds the lock with a whole lease. The
// caller sends the requests, and decides how long to go on after errors.

#include <cstdint>
#include <optional>

#include "core/machine/operation.h"

namespace pawl::client {

class LockWait {
 public:
  /// Of a LockAcquire, which the caller sends first.
  explicit LockWait(const machine::Request& acquire);

  enum class State : std::uint8_t {
    /// The outcome is an error, and has changed nothing here.
    Failed,
    /// Send await().
    Queued,
    /// The lease began when the turn came, which may have been a while ago. Send renewal().
    NeedsRenewal,
    Held,
  };
  /// Takes the outcome of the acquisition, or of any request that this class has made.
  State on_outcome(const machine::Outcome& outcome);

  /// 0 until the claim is known.
  std::uint64_t token() const { return token_; }
  bool needs_renewal() const { return is_turn_; }
  bool has_key() const { return has_key_; }
  const machine::LockAcquire& wanted() const { return wanted_; }

  machine::Query await() const;
  /// For a claim in the queue, `lease` is how long it stays there. By default it is the one that was asked
  /// for.
  machine::Request renewal(std::optional<Duration> lease = std::nullopt) const;
  machine::LockRelease release(bool only_in_line) const;
  /// For a caller who has lost its right. It keeps a lock that an earlier call may have told it of.
  machine::LockRelease revocation() const { return release(!has_waited_); }

 private:
  machine::LockAcquire wanted_;
  /// The response under an idempotency key may have been true long ago.
  bool has_key_;
  std::uint64_t token_ = 0;
  bool is_turn_ = false;
  /// The claim was in the queue after this wait began.
  bool has_waited_ = false;
};

}  // namespace pawl::client
