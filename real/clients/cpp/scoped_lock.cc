#include "real/clients/cpp/scoped_lock.h"

#include <unistd.h>

#include <exception>
#include <tuple>
#include <utility>

#include "real/clients/cpp/client.h"
#include "real/clients/cpp/internal/lock_keeper.h"

namespace pawl {

struct ScopedLock::Holding : client::LockKeeper {
  Holding(std::shared_ptr<client::Transport> owner, const client::LockGrant& granted)
      : LockKeeper(std::move(owner), granted, Loss::Early),
        witness{.guard = {granted.lock.name, granted.lock.token}, .lost = lost()} {
    transport().loss_witnesses().add(witness);
  }
  Holding(const Holding&) = delete;
  Holding& operator=(const Holding&) = delete;
  ~Holding() { transport().loss_witnesses().remove(witness); }

  pid_t process = ::getpid();
  /// An explicit release counts too, because it returns its result.
  client::LossWitness witness;
};

ScopedLock::ScopedLock(std::unique_ptr<Holding> holding) : holding_(std::move(holding)) {}
ScopedLock::ScopedLock(ScopedLock&&) noexcept = default;

ScopedLock& ScopedLock::operator=(ScopedLock&& other) noexcept(false) {
  const ScopedLock previous(std::exchange(holding_, std::move(other.holding_)));
  return *this;
}

// NOLINTNEXTLINE(bugprone-exception-escape): the end of a scope has no other way to report an error.
ScopedLock::~ScopedLock() noexcept(false) {
  // A forked child has no renewal thread, and the lock is its parent's.
  if (holding_ && holding_->process != ::getpid()) std::ignore = holding_.release();
  if (!holding_) return;
  const bool was_held = holding_->is_held();
  holding_->leave();
  if (holding_->witness.has_seen || std::uncaught_exceptions() > 0) return;
  if (was_held && !holding_->lost().stop_requested()) return;
  throw std::bad_expected_access<ClientError>(
      {.code = ErrorCode::Fenced,
       .message = "the lock " + holding_->grant().lock.name + " was lost before the end of its scope"});
}

std::uint64_t ScopedLock::token() const { return holding_->grant().lock.token; }
machine::Guard ScopedLock::guard() const { return {holding_->grant().lock.name, token()}; }

std::stop_token ScopedLock::lost() const {
  if (holding_->lost().stop_requested()) holding_->witness.has_seen = true;
  return holding_->lost();
}

bool ScopedLock::is_held() const {
  if (!holding_) return false;
  const bool is_held = holding_->is_held();
  if (!is_held) holding_->witness.has_seen = true;
  return is_held;
}

ClientResult<void> ScopedLock::proclaim(std::string owner, const CallOptions& options) const {
  const client::LockGrant& grant = holding_->grant();
  const machine::LockRenew renewal{.name = grant.lock.name,
                                   .token = token(),
                                   .lease = grant.lock.lease,
                                   .owner = std::move(owner),
                                   .in_memory = grant.in_memory};
  client::Transport& transport = holding_->transport();
  const auto answer =
      transport.write({options.idempotency_key, renewal, options.guard}, transport.policy(options));
  if (!answer && answer.error().code != ErrorCode::AlreadyDone) return std::unexpected(answer.error());
  return {};
}

ClientResult<void> ScopedLock::release(const CallOptions& options) {
  holding_->witness.has_seen = true;
  return holding_->release(holding_->transport().policy(options));
}

ClientResult<ScopedLock> Client::lock(std::string name, const LockOptions& settings,
                                      const CallOptions& options) const {
  if (settings.lease.count() <= 0) return client::invalid("the lease must be positive");
  if (settings.wait.count() < 0) return client::invalid("the wait cannot be negative");
  // A replayed grant would not say when its lease began, and a guard could end the lock without a signal.
  if (options.idempotency_key || options.guard)
    return client::invalid("lock() takes no idempotency key or guard");
  const Duration wait = client::duration_of(settings.wait);
  machine::LockAcquire request{std::move(name),
                               settings.owner,
                               client::duration_of(settings.lease),
                               wait > Duration{} ? client::kQueueLease : Duration{},
                               settings.holders_max,
                               settings.in_memory};
  client::RetryPolicy policy = transport_->policy(options);
  if (!options.timeout) policy.deadline = policy.deadline + wait;
  const auto grant = client::acquire_lock(*transport_, {std::move(request), wait}, policy);
  if (!grant) return std::unexpected(grant.error());
  return ScopedLock(std::make_unique<ScopedLock::Holding>(transport_, *grant));
}

}  // namespace pawl
