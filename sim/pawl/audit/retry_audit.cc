#include "sim/pawl/audit/retry_audit.h"

#include <algorithm>
#include <utility>

namespace pawl::sim {

std::string RetryAudit::sent(Instant now, const client::Send& send) {
  const bool was_waiting = current_.has_value();
  current_ = {send.attempt, send.endpoint, now + send.timeout};
  is_pausing_ = false;
  if (was_waiting) return "gave up an attempt before its timeout";
  if (current_->until > deadline_) return "would wait for an attempt beyond the deadline";
  if (is_overloaded_) return "retried at once although the node was overloaded";
  if (++attempts_since_pause_ > endpoints_) return "made more attempts without a pause than there are nodes";
  const std::optional<NodeId> hint = std::exchange(hint_, std::nullopt);
  return hint && hint != send.endpoint ? "did not follow a leader hint" : "";
}

void RetryAudit::received(const client::Reply& reply) {
  if (!current_ || current_->id != reply.attempt) return;
  is_overloaded_ = !reply.outcome && reply.outcome.error().code == ErrorCode::Overloaded;
  if (reply.leader && reply.leader != current_->endpoint && reply.leader->value <= endpoints_)
    hint_ = reply.leader;
  current_.reset();
}

void RetryAudit::transport_failed(client::AttemptId attempt) {
  if (current_ && current_->id == attempt) current_.reset();
}

void RetryAudit::woken(Instant now) {
  if (current_ && now >= current_->until) current_.reset();
}

std::string RetryAudit::waits(Instant now, Instant wake_at) {
  if (current_) return wake_at == current_->until ? "" : "does not wake when its attempt times out";
  if (std::exchange(is_pausing_, true)) return {};
  const bool has_reason = std::exchange(is_overloaded_, false) || attempts_since_pause_ == endpoints_;
  attempts_since_pause_ = 0;
  hint_.reset();
  const Duration longest = std::exchange(next_pause_, std::min(next_pause_ * 2, pause_max_));
  if (!has_reason) return "paused before it had tried every node";
  const bool is_right = wake_at >= std::min(now + Duration{longest.ns / 2}, deadline_) &&
                        wake_at <= std::min(now + longest, deadline_);
  return is_right ? "" : "paused for a wrong time";
}

}  // namespace pawl::sim
