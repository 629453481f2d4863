#include "core/client/held_lock.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace pawl::client {
namespace {
/// Nobody waits for less.
constexpr Duration kShortestCall = milliseconds(10);
}  // namespace

HeldLock::HeldLock(machine::Lock lock, Instant asked, bool in_memory)
    : lock_(std::move(lock)), in_memory_(in_memory), until_(asked + lock_.lease) {
  PAWL_CHECK(lock_.lease > Duration{});
}

Instant HeldLock::renew_at() const {
  return is_fenced_ || asked_ != kNever ? kNever : until_ - nanoseconds(lock_.lease.ns / 3 * 2);
}

Call HeldLock::renewal(Instant now) {
  PAWL_CHECK(asked_ == kNever);
  asked_ = now;
  machine::LockRenew renew{
      .name = lock_.name, .token = lock_.token, .lease = lock_.lease, .in_memory = in_memory_};
  return {.content = machine::Request{.key = {}, .operation = std::move(renew)},
          .deadline = std::max(until_ - now, kShortestCall)};
}

void HeldLock::renewed(const machine::Outcome& outcome) {
  const Instant asked = std::exchange(asked_, kNever);
  if (outcome) until_ = asked + lock_.lease;
  is_fenced_ = !outcome && outcome.error().code == ErrorCode::Fenced;
}

}  // namespace pawl::client
