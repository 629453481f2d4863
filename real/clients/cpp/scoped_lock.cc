#include "real/clients/cpp/scoped_lock.h"

#include <unistd.h>

#include <atomic>
#include <thread>
#include <tuple>

#include "real/clients/cpp/internal/acquisition.h"

namespace pawl {

struct ScopedLock::Holding {
  Holding(std::shared_ptr<client::Transport> shared, const client::HeldLock& held)
      : transport(std::move(shared)),
        guard{held.lock().name, held.lock().token},
        lease(held.lock().lease),
        safe_until(loss_time(held)),
        renewer([this, held](const std::stop_token& stop) { renew(held, stop); }) {}

  ~Holding() { (void)release(client::cleanup_policy(*transport)); }

  static Instant loss_time(const client::HeldLock& held) {
    return held.until() - nanoseconds(held.lock().lease.ns / 6);
  }

  void renew(client::HeldLock held, const std::stop_token& stop) {
    client::RetryPolicy policy = transport->policy({.stop = stop});
    // Leaves time to try other nodes.
    policy.attempt_timeout = std::min(policy.attempt_timeout, nanoseconds(held.lock().lease.ns / 6));
    while (true) {
      client::sleep_until(held.renew_at(), stop);
      policy.deadline = loss_time(held);
      const auto answer = transport->exchange(held.renewal(client::now()).content, policy);
      if (stop.stop_requested()) return;
      if (!answer || client::now() >= policy.deadline) break;
      held.renewed(*answer);
      safe_until = loss_time(held);
    }
    lost.request_stop();
    transport->endpoints().reporter().log(
        ClientLogLevel::Warning, "lock lost name=" + guard.lock + " token=" + std::to_string(guard.token));
  }

  ClientResult<void> release(const client::RetryPolicy& policy) {
    renewer.request_stop();
    if (is_released) return {};
    auto status = client::release_lock(*transport, guard, policy);
    if (status) is_released = true;
    return status;
  }

  std::shared_ptr<client::Transport> transport;
  machine::Guard guard;
  Duration lease;
  pid_t process = ::getpid();
  std::atomic<Instant> safe_until;
  std::atomic<bool> is_released = false;
  std::stop_source lost;
  std::jthread renewer;
};

ScopedLock::ScopedLock(std::unique_ptr<Holding> holding) : holding_(std::move(holding)) {}
ScopedLock::ScopedLock(ScopedLock&&) noexcept = default;
ScopedLock& ScopedLock::operator=(ScopedLock&&) noexcept = default;

ScopedLock::~ScopedLock() {
  // A forked child has no renewal thread to join, and the lock is its parent's.
  if (holding_ && holding_->process != ::getpid()) std::ignore = holding_.release();
}

std::uint64_t ScopedLock::token() const { return holding_->guard.token; }
machine::Guard ScopedLock::guard() const { return holding_->guard; }
std::stop_token ScopedLock::lost() const { return holding_->lost.get_token(); }

bool ScopedLock::is_held() const {
  return holding_ && !holding_->renewer.get_stop_token().stop_requested() &&
         !holding_->lost.stop_requested() && client::now() < holding_->safe_until.load();
}

ClientResult<void> ScopedLock::proclaim(std::string owner, const CallOptions& options) const {
  const machine::LockRenew renewal{holding_->guard.lock, token(), holding_->lease, std::move(owner)};
  const auto answer = holding_->transport->write({options.idempotency_key, renewal, options.guard},
                                                 holding_->transport->policy(options));
  if (!answer && answer.error().code != ErrorCode::AlreadyDone) return std::unexpected(answer.error());
  return {};
}

ClientResult<void> ScopedLock::release(const CallOptions& options) {
  return holding_->release(holding_->transport->policy(options));
}

ClientResult<ScopedLock> Client::lock(std::string name, const LockOptions& settings,
                                      const CallOptions& options) const {
  if (settings.lease.count() <= 0) return client::invalid("the lease must be positive");
  if (settings.wait.count() < 0) return client::invalid("the wait cannot be negative");
  // A replayed grant would not say when its lease began, and a guard could end the lock without a signal.
  if (options.idempotency_key || options.guard)
    return client::invalid("lock() takes no idempotency key or guard");
  const auto held = client::acquire_lock(*transport_, std::move(name), settings, options);
  if (!held) return std::unexpected(held.error());
  return ScopedLock(std::make_unique<ScopedLock::Holding>(transport_, *held));
}

}  // namespace pawl
