#include "real/clients/cpp/internal/acquisition.h"

#include <memory>
#include <utility>

namespace pawl::client {
namespace {

/// A change of leader can double a lease.
Duration longest_life(Duration lease) { return lease * 2; }

/// One request for a lock, and what is known of its result.
struct ClaimAttempt {
  ClientResult<machine::Answer> send(Transport& transport, const RetryPolicy& policy) {
    auto answer = transport.exchange(request, policy);
    // For a long name, a repetition learns only the token.
    if (!answer && answer.error().code == ErrorCode::AlreadyDone)
      answer = machine::InLine{answer.error().revision};
    if (!answer) return answer;
    if (const auto* locked = std::get_if<machine::Locked>(&*answer)) token = locked->lock.token;
    if (const auto* queued = std::get_if<machine::InLine>(&*answer)) token = queued->token;
    return answer;
  }

  /// A Transport::Cleanup.
  bool withdraw(Transport& transport, const RetryPolicy& policy) {
    // Repeating the request reveals its token.
    if (token == 0) {
      if (const auto answer = send(transport, policy); !answer) return !is_transient(answer.error().code);
    }
    const auto& wanted = std::get<machine::LockAcquire>(request.operation);
    const auto released =
        release_lock(transport, {.name = wanted.name, .token = token, .in_memory = wanted.in_memory}, policy);
    is_released = released || released.error().code == ErrorCode::Fenced;
    return released || !is_transient(released.error().code);
  }

  machine::Request request;
  std::uint64_t token = 0;
  std::atomic<bool> is_released = false;
};

class Acquisition {
 public:
  Acquisition(Transport& transport, LockClaim claim, RetryPolicy policy)
      : transport_(transport),
        wanted_(std::move(claim.request)),
        policy_(std::move(policy)),
        wait_end_(now() + claim.wait),
        attempt_(std::make_shared<ClaimAttempt>()) {
    attempt_->request = {std::string(), wanted_, std::move(claim.guard)};
  }

  ClientResult<LockGrant> run() {
    auto grant = claim();
    // The place or the grant expired, for example during an outage. Without a token, it was the guard.
    while (!grant && grant.error().code == ErrorCode::Fenced && attempt_->token != 0) grant = claim();
    if (!grant) withdraw(grant.error());
    return grant;
  }

 private:
  ClientResult<LockGrant> claim() {
    attempt_->token = 0;
    Instant sent = now();
    auto answer =
        transport_.with_key(attempt_->request.key.emplace(transport_.new_key()), true, policy_,
                            [&](const std::string&) { return attempt_->send(transport_, policy_); });
    const bool was_queued = answer && std::holds_alternative<machine::InLine>(*answer);
    if (was_queued) answer = await_turn(sent);
    // A grant from the queue began at an unknown time, and a late response leaves too little of the lease.
    for (bool is_unknown = was_queued;
         answer && wanted_.lease > Duration{} && (is_unknown || (now() - sent) * 2 > wanted_.lease);
         is_unknown = false) {
      sent = now();
      answer = renew(wanted_.lease, policy_);
    }
    if (!answer) return Failure(answer.error());
    auto* locked = std::get_if<machine::Locked>(&*answer);
    if (locked == nullptr) return failure({ErrorCode::Unsupported, "the node's response is not a lock"});
    return LockGrant{std::move(locked->lock), sent, wanted_.in_memory};
  }

  ClientResult<machine::Answer> renew(Duration lease, const RetryPolicy& policy) {
    return transport_.exchange(
        machine::Request{std::nullopt, machine::LockRenew{.name = wanted_.name,
                                                          .token = attempt_->token,
                                                          .lease = lease,
                                                          .in_memory = wanted_.in_memory}},
        policy);
  }

  ClientResult<machine::Answer> await_turn(Instant renewed) {
    const bool may_queue = wanted_.wait > Duration{};
    const Duration place = may_queue ? wanted_.wait : kQueueLease;
    RetryPolicy policy = policy_;
    if (may_queue) policy.deadline = std::min(policy.deadline, wait_end_);
    while (true) {
      const bool is_due = (now() - renewed) * 3 > place;
      if (is_due) renewed = now();
      auto answer = is_due
                        ? renew(place, policy)
                        : transport_.exchange(
                              machine::LockAwait{wanted_.name, attempt_->token, wanted_.in_memory}, policy);
      if (answer && std::holds_alternative<machine::Locked>(*answer)) return answer;
      if (answer) continue;
      if (answer.error().cancelled || now() < wait_end_) return answer;
      return failure(
          {ErrorCode::LockHeld, "the lock was still held when the wait timed out: try again later"});
    }
  }

  /// Gives up the claim. The error then says whether one may remain for now.
  void withdraw(ClientError& error) {
    if (attempt_->token == 0 && error.certainty != Certainty::MayHaveHappened) return;
    transport_.clean_up(std::bind_front(&ClaimAttempt::withdraw, attempt_),
                        longest_life(wanted_.lease + wanted_.wait));
    if (!attempt_->is_released) error.certainty = Certainty::MayHaveHappened;
  }

  Transport& transport_;
  machine::LockAcquire wanted_;
  RetryPolicy policy_;
  Instant wait_end_;
  std::shared_ptr<ClaimAttempt> attempt_;
};

}  // namespace

ClientResult<LockGrant> acquire_lock(Transport& transport, LockClaim claim, const RetryPolicy& policy) {
  return Acquisition(transport, std::move(claim), policy).run();
}

ClientResult<void> release_lock(Transport& transport, const machine::LockRelease& claim,
                                const RetryPolicy& policy) {
  const auto answer = transport.write({std::nullopt, claim}, policy);
  if (!answer && answer.error().code != ErrorCode::AlreadyDone) return Failure(answer.error());
  return {};
}

bool abandon_lock(Transport& transport, const machine::LockRelease& claim, Duration lease) {
  // A later try can be fenced because an earlier one has succeeded.
  const auto had_ended = std::make_shared<std::optional<bool>>();
  transport.clean_up(
      [claim, had_ended](Transport& through, const RetryPolicy& policy) {
        const auto released = release_lock(through, claim, policy);
        if (!had_ended->has_value()) *had_ended = !released && released.error().code == ErrorCode::Fenced;
        return released || !is_transient(released.error().code);
      },
      longest_life(lease));
  return had_ended->value_or(false);
}

}  // namespace pawl::client
