#pragma once
// A lock that renews itself and tells when it is lost: the real host of core/client/held_lock.h.
//
//   KeptLock kept(session, lock, asked, [] { stop_the_work(); });
//   while (!kept.is_lost()) write_under(kept.token());
//
// All instants here are readings of read_lease_clock().

#include <atomic>
#include <cstdint>
#include <functional>
#include <thread>

#include "core/client/held_lock.h"
#include "real/base/lease_clock.h"
#include "real/edges/grpc/session.h"

namespace pawl::real::api {

class KeptLock {
 public:
  /// `lock` was granted or renewed by a call that began at `asked`; its lease is more than zero. A thread of
  /// its own has the session until this ends, and calls `lost` at most once.
  KeptLock(Session& session, machine::Lock lock, Instant asked, std::function<void()> lost = nullptr);
  /// Gives the lock back, within two seconds or not at all: a lease ends by itself.
  ~KeptLock();

  std::uint64_t token() const { return lock_.token; }
  /// It is surely held until then, and for longer if it is renewed.
  Instant until() const { return until_; }
  /// By the clock, so also where this process stood still and the thread has not run since.
  bool is_lost() const;

 private:
  void keep(const std::stop_token& stop, Instant asked);

  Session& session_;
  const machine::Lock lock_;
  std::function<void()> lost_;
  std::atomic<Instant> until_;
  std::jthread thread_;
};

}  // namespace pawl::real::api
