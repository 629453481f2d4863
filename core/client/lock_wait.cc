#include "core/client/lock_wait.h"

#include <utility>
#include <variant>

#include "core/base/check.h"

namespace pawl::client {

LockWait::LockWait(const machine::Request& acquire)
    : wanted_(std::get<machine::LockAcquire>(acquire.operation)), has_key_(acquire.key.has_value()) {}

LockWait::State LockWait::on_outcome(const machine::Outcome& outcome) {
  if (!outcome) {
    if (outcome.error().code != ErrorCode::AlreadyDone) return State::Failed;
    token_ = outcome.error().revision;
    return State::Queued;
  }
  const bool is_first = token_ == 0;
  if (const auto* in_line = std::get_if<machine::InLine>(&*outcome)) {
    token_ = in_line->token;
    has_waited_ = !is_first || !has_key_;
    return State::Queued;
  }
  token_ = std::get<machine::Locked>(*outcome).lock.token;
  const bool has_whole_lease = (is_first && !has_key_) || wanted_.lease == Duration{};
  return std::exchange(is_turn_, true) || has_whole_lease ? State::Held : State::NeedsRenewal;
}

machine::Query LockWait::await() const {
  PAWL_CHECK(token_ != 0);
  return machine::LockAwait{wanted_.name, token_, wanted_.in_memory};
}

machine::Request LockWait::renewal(std::optional<Duration> lease) const {
  return {.key = {},
          .operation = machine::LockRenew{.name = wanted_.name,
                                          .token = token_,
                                          .lease = lease.value_or(wanted_.lease),
                                          .in_memory = wanted_.in_memory}};
}

machine::LockRelease LockWait::release(bool only_in_line) const {
  return {
      .name = wanted_.name, .token = token_, .only_in_line = only_in_line, .in_memory = wanted_.in_memory};
}

}  // namespace pawl::client
