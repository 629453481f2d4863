#include "real/auth/audit.h"

#include <utility>

#include "real/base/clock.h"

namespace pawl::real::auth {

void Audit::open(const Log& log) {
  const std::lock_guard lock(mutex_);
  log_ = log;
}

void Audit::action(const User* user, std::string_view what, const std::optional<Error>& failure) {
  const std::lock_guard lock(mutex_);
  if (!log_) return;
  log_->info("admin action user={} action={} result={}", user == nullptr ? "(anonymous)" : user->name, what,
             failure ? name(failure->code) : "accepted");
}

void Audit::denial(const Error& error) {
  constexpr int kLinesPerSecond = 10;
  // A node that cannot confirm its policy is unavailable, and has denied nothing.
  if (error.code == ErrorCode::NotLeader) return;
  const Instant now = read_monotonic();
  const std::lock_guard lock(mutex_);
  if (now >= window_end_) {
    window_end_ = now + seconds(1);
    lines_in_window_ = 0;
  }
  if (!log_ || lines_in_window_ == kLinesPerSecond) {
    ++suppressed_;
    return;
  }
  ++lines_in_window_;
  log_->warn("access denied reason={} suppressed={}", error.detail, std::exchange(suppressed_, 0));
}

}  // namespace pawl::real::auth
