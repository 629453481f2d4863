#include "real/clients/cpp/internal/lock_keeper.h"

#include <algorithm>
#include <string>
#include <utility>

namespace pawl::client {

LockKeeper::LockKeeper(std::shared_ptr<Transport> transport, const LockGrant& grant, Loss loss)
    : transport_(std::move(transport)),
      grant_(grant),
      margin_(loss == Loss::Early ? nanoseconds(grant_.lock.lease.ns / 6) : Duration{}),
      held_until_(grant.asked + grant_.lock.lease - margin_),
      renewer_([this](const std::stop_token& stop) {
        renew({grant_.lock, grant_.asked, grant_.in_memory}, stop);
      }) {}

LockKeeper::~LockKeeper() { leave(); }

void LockKeeper::leave() {
  if (!renewer_.joinable()) return;
  renewer_.request_stop();
  renewer_.join();
  if (!is_released_ && abandon_lock(*transport_, grant_.release(), grant_.lock.lease) && !has_tried_release_)
    report_loss();
}

bool LockKeeper::is_held() const {
  return !renewer_.get_stop_token().stop_requested() && now() < held_until();
}

ClientResult<void> LockKeeper::release(const RetryPolicy& policy) {
  renewer_.request_stop();
  if (is_released_) return {};
  const bool is_first = !has_tried_release_.exchange(true);
  auto status = release_lock(*transport_, grant_.release(), policy);
  if (status) is_released_ = true;
  if (!status && status.error().code == ErrorCode::Fenced && is_first) report_loss();
  return status;
}

void LockKeeper::renew(HeldLock held, const std::stop_token& stop) {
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
    if (held.is_lost(now())) break;
    // Other refusals can pass, as when credentials are being replaced.
    transport_->pause(std::min(now() + nanoseconds(grant_.lock.lease.ns / 16), policy.deadline), stop);
  }
  report_loss();
}

void LockKeeper::report_loss() {
  held_until_ = Instant{};
  if (!lost_.request_stop()) return;
  transport_->endpoints()->reporter().log(
      ClientLogLevel::Warning,
      "lock lost name=" + grant_.lock.name + " token=" + std::to_string(grant_.lock.token));
}

}  // namespace pawl::client
