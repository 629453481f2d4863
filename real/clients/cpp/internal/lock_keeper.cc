#include "real/clients/cpp/internal/lock_keeper.h"

#include <string>
#include <utility>

namespace pawl::client {

LockKeeper::LockKeeper(std::shared_ptr<Transport> transport, const LockGrant& grant, Loss loss)
    : transport_(std::move(transport)), grant_(grant) {
  const Duration margin = loss == Loss::Early ? nanoseconds(grant.lock.lease.ns / 6) : Duration{};
  held_until_ = grant.asked + grant.lock.lease - margin;
  lease_ = transport_->renewer().start({.held = {grant.lock, grant.asked, grant.in_memory},
                                        .margin = margin,
                                        .on_renewal = [this](Instant until) { held_until_ = until; },
                                        .on_loss = [this] { report_loss_elsewhere(); }});
}

LockKeeper::~LockKeeper() { leave(); }

void LockKeeper::stop_renewing() {
  is_renewing_ = false;
  transport_->renewer().stop(*lease_);
}

void LockKeeper::leave() {
  if (std::exchange(has_left_, true)) return;
  stop_renewing();
  if (loss_reporter_.joinable()) loss_reporter_.join();
  if (!is_released_ && abandon_lock(*transport_, grant_.release(), grant_.lock.lease) && !has_tried_release_)
    report_loss();
}

bool LockKeeper::is_held() const { return is_renewing_ && now() < held_until(); }

ClientResult<void> LockKeeper::release(const RetryPolicy& policy) {
  stop_renewing();
  if (is_released_) return {};
  const bool is_first = !has_tried_release_.exchange(true);
  auto status = release_lock(*transport_, grant_.release(), policy);
  if (status) is_released_ = true;
  if (!status && status.error().code == ErrorCode::Fenced && is_first) report_loss();
  return status;
}

/// The application's callbacks may block, which must not delay the renewal of other locks.
void LockKeeper::report_loss_elsewhere() {
  held_until_ = Instant{};
  loss_reporter_ = std::jthread([this] { report_loss(); });
}

void LockKeeper::report_loss() {
  held_until_ = Instant{};
  if (!lost_.request_stop()) return;
  transport_->endpoints()->reporter().log(
      ClientLogLevel::Warning,
      "lock lost name=" + grant_.lock.name + " token=" + std::to_string(grant_.lock.token));
}

}  // namespace pawl::client
