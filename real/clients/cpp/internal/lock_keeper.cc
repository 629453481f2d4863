#include "real/clients/cpp/internal/lock_keeper.h"

#include <algorithm>
#include <string>
#include <utility>

namespace pawl::client {

LockKeeper::LockKeeper(std::shared_ptr<Transport> transport, const LockGrant& grant, Loss loss)
    : transport_(std::move(transport)),
      grant_(grant),
      loss_(loss),
      margin_(loss == Loss::Early ? nanoseconds(grant_.lock.lease.ns / 6) : Duration{}),
      held_until_(grant.asked + grant_.lock.lease - margin_),
      renewer_([this](const std::stop_token& stop) {
        renew({grant_.lock, grant_.asked, grant_.in_memory}, stop);
      }) {}

LockKeeper::~LockKeeper() {
  renewer_.request_stop();
  renewer_.join();
  if (!is_released_) abandon_lock(*transport_, grant_.release(), grant_.lock.lease);
}

bool LockKeeper::is_held() const {
  return !renewer_.get_stop_token().stop_requested() && now() < held_until();
}

ClientResult<void> LockKeeper::release(const RetryPolicy& policy) {
  renewer_.request_stop();
  if (is_released_) return {};
  auto status = release_lock(*transport_, grant_.release(), policy);
  if (status) is_released_ = true;
  return status;
}

void LockKeeper::renew(HeldLock held, const std::stop_token& stop) {
  constexpr Duration kPauseAfterRefusal = milliseconds(20);
  RetryPolicy policy = transport_->policy({.stop = stop});
  // Leaves time to try other nodes.
  policy.attempt_timeout = std::min(policy.attempt_timeout, nanoseconds(grant_.lock.lease.ns / 6));
  while (true) {
    transport_->pause(held.renew_at(), stop);
    policy.deadline = held_until();
    const auto answer = transport_->exchange(held.renewal(now()).content, policy);
    if (stop.stop_requested()) return;
    // The holder may have seen the loss by the clock, so a late response must not undo it.
    if (now() >= policy.deadline) break;
    if (answer) {
      held.renewed(*answer);
      held_until_ = held.until() - margin_;
      continue;
    }
    held.renewed(std::unexpected(error_of(answer.error())));
    if (loss_ == Loss::Early || held.is_lost(now())) break;
    transport_->pause(now() + kPauseAfterRefusal, stop);
  }
  held_until_ = Instant{};
  lost_.request_stop();
  transport_->endpoints()->reporter().log(
      ClientLogLevel::Warning,
      "lock lost name=" + grant_.lock.name + " token=" + std::to_string(grant_.lock.token));
}

}  // namespace pawl::client
