#pragma once
// A lock as its holder sees it, without sockets and clocks: when to renew it, and when it is lost. A value:
// the host makes the calls, and asks is_lost() before whatever the lock protects. The lease counts from
// before each call, so nobody else has the lock before it is lost here.

#include "core/base/time.h"
#include "core/client/client.h"
#include "core/machine/locks/operations.h"

namespace pawl::client {

class HeldLock {
 public:
  /// `lock` was granted or renewed by a call that began at `asked`. Its lease is more than zero.
  HeldLock(machine::Lock lock, Instant asked, bool in_memory = false);

  const machine::Lock& lock() const { return lock_; }
  /// It is surely held until then, and for longer if it is renewed.
  Instant until() const { return until_; }
  bool is_lost(Instant now) const { return is_fenced_ || now >= until_; }

  /// When to make the next call, a third into the lease; kNever while one is under way, or once it is fenced.
  Instant renew_at() const;
  /// The call to make; hand its outcome to renewed().
  Call renewal(Instant now);
  void renewed(const machine::Outcome& outcome);

 private:
  machine::Lock lock_;
  bool in_memory_;
  Instant until_;
  /// When the call began that is under way; kNever: none is.
  Instant asked_ = kNever;
  bool is_fenced_ = false;
};

}  // namespace pawl::client
