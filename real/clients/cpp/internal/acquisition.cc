#include "real/clients/cpp/internal/acquisition.h"

namespace pawl::client {
namespace {

/// A place in the queue is taken for this long at a time, so that a dead waiter soon loses it.
constexpr Duration kQueueLease = seconds(5);

class Acquisition {
 public:
  Acquisition(Transport& transport, std::string name, const LockOptions& settings, const CallOptions& options)
      : transport_(transport),
        wanted_{std::move(name), settings.owner, duration_of(settings.lease),
                settings.wait.count() > 0 ? kQueueLease : Duration{}, settings.holders_max},
        policy_(transport.policy(options)),
        wait_end_(now() + duration_of(settings.wait)) {
    if (!options.timeout) policy_.deadline = policy_.deadline + duration_of(settings.wait);
  }

  ClientResult<HeldLock> run() {
    auto held = claim();
    // The place or the grant expired, for example during an outage.
    while (!held && held.error().code == ErrorCode::Fenced) held = claim();
    if (!held) withdraw(held.error());
    return held;
  }

 private:
  ClientResult<HeldLock> claim() {
    key_ = transport_.new_key();
    token_ = 0;
    Instant sent = now();
    auto answer =
        transport_.with_key(key_, true, policy_, [&](const std::string&) { return send_acquire(policy_); });
    if (!answer) return Failure(answer.error());
    const bool was_queued = std::holds_alternative<machine::InLine>(*answer);
    if (was_queued) {
      if (const auto turn = await_turn(sent); !turn) return Failure(turn.error());
    }
    // A grant from the queue began at an unknown time, and a late response leaves too little of the lease.
    for (bool is_unknown = was_queued; is_unknown || (now() - sent) * 2 > wanted_.lease; is_unknown = false) {
      sent = now();
      answer = renew(wanted_.lease, policy_);
      if (!answer) return Failure(answer.error());
    }
    return HeldLock({wanted_.name, wanted_.owner, token_, wanted_.lease}, sent);
  }

  ClientResult<machine::Answer> send_acquire(const RetryPolicy& policy) {
    auto answer = transport_.exchange(machine::Request{key_, wanted_}, policy);
    if (!answer && answer.error().code == ErrorCode::AlreadyDone)
      answer = machine::InLine{answer.error().revision};
    if (!answer) return answer;
    if (const auto* locked = std::get_if<machine::Locked>(&*answer)) token_ = locked->lock.token;
    if (const auto* queued = std::get_if<machine::InLine>(&*answer)) token_ = queued->token;
    return answer;
  }

  ClientResult<machine::Answer> renew(Duration lease, const RetryPolicy& policy) {
    return transport_.exchange(
        machine::Request{std::nullopt, machine::LockRenew{wanted_.name, token_, lease}}, policy);
  }

  ClientResult<void> await_turn(Instant renewed) {
    RetryPolicy policy = policy_;
    if (wanted_.wait > Duration{}) policy.deadline = std::min(policy.deadline, wait_end_);
    while (true) {
      const bool is_due = (now() - renewed) * 3 > kQueueLease;
      if (is_due) renewed = now();
      const auto answer = is_due ? renew(kQueueLease, policy)
                                 : transport_.exchange(machine::LockAwait{wanted_.name, token_}, policy);
      if (answer && std::holds_alternative<machine::Locked>(*answer)) return {};
      if (answer) continue;
      if (answer.error().cancelled || now() < wait_end_) return Failure(answer.error());
      return failure({ErrorCode::LockHeld, "the lock was still held when the wait ended"});
    }
  }

  /// Gives up the claim. The error then says whether one may remain until it expires.
  void withdraw(ClientError& error) {
    const RetryPolicy policy = cleanup_policy(transport_);
    // Repeating the request reveals its token.
    if (token_ == 0 && error.certainty == Certainty::MayHaveHappened) (void)send_acquire(policy);
    if (token_ == 0) return;
    const auto released = release_lock(transport_, {wanted_.name, token_}, policy);
    if (!released && released.error().code != ErrorCode::Fenced) error.certainty = Certainty::MayHaveHappened;
  }

  Transport& transport_;
  machine::LockAcquire wanted_;
  RetryPolicy policy_;
  Instant wait_end_;
  std::string key_;
  std::uint64_t token_ = 0;
};

}  // namespace

ClientResult<HeldLock> acquire_lock(Transport& transport, std::string name, const LockOptions& settings,
                                    const CallOptions& options) {
  return Acquisition(transport, std::move(name), settings, options).run();
}

ClientResult<void> release_lock(Transport& transport, const machine::Guard& claim,
                                const RetryPolicy& policy) {
  const auto answer = transport.write({std::nullopt, machine::LockRelease{claim.lock, claim.token}}, policy);
  if (!answer && answer.error().code != ErrorCode::AlreadyDone) return Failure(answer.error());
  return {};
}

RetryPolicy cleanup_policy(const Transport& transport) {
  RetryPolicy policy = transport.policy({.timeout = std::chrono::seconds(2)});
  policy.attempt_timeout = std::min(policy.attempt_timeout, milliseconds(700));
  return policy;
}

}  // namespace pawl::client
