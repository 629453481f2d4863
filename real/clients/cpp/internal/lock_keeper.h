#pragma once
// Has a lock renewed, signals its loss and releases it. Its instants are readings of the lease clock.

#include <atomic>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <thread>

#include "real/clients/cpp/internal/acquisition.h"

namespace pawl::client {

class LockKeeper {
 public:
  enum class Loss : std::uint8_t {
    /// When fenced or when a sixth of the lease is left, so that the holder has time to stop.
    Early,
    /// When fenced or at the end of the lease, for a holder that watches held_until() itself.
    Final
  };

  /// The grant's lease is more than zero.
  LockKeeper(std::shared_ptr<Transport> transport, const LockGrant& grant, Loss loss);
  /// Calls leave().
  ~LockKeeper();

  Transport& transport() const { return *transport_; }
  const LockGrant& grant() const { return grant_; }

  /// When the lock counts as lost unless it is renewed. In the past once it is lost.
  Instant held_until() const { return held_until_; }
  /// Reads the clock, so it is also correct just after the process was paused.
  bool is_held() const;
  /// Its callbacks run on a thread that starts for them, or on the one whose release finds the lock ended.
  std::stop_token lost() const { return lost_.get_token(); }

  /// Stops renewing, and releases the lock. Needs a thread-safe transport.
  ClientResult<void> release(const RetryPolicy& policy);
  /// Stops renewing, and abandons the lock unless it was released.
  void leave();

 private:
  void stop_renewing();
  void report_loss_elsewhere();
  void report_loss();

  std::shared_ptr<Transport> transport_;
  LockGrant grant_;
  std::atomic<Instant> held_until_;
  std::atomic<bool> is_renewing_ = true;
  bool has_left_ = false;
  std::atomic<bool> is_released_ = false;
  /// From then on, a fenced release does not prove a loss.
  std::atomic<bool> has_tried_release_ = false;
  std::stop_source lost_;
  std::jthread loss_reporter_;
  std::shared_ptr<Renewer::Lease> lease_;
};

}  // namespace pawl::client
