#include "real/auth/audit.h"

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

bool Audit::was_logged_lately(const User& user, const std::string& what) {
  const std::lock_guard lock(mutex_);
  if (const Instant now = read_monotonic(); now >= repeated_until_) {
    repeated_until_ = now + seconds(3600);
    repeated_actions_.clear();
  }
  return !repeated_actions_.emplace(user.name, what).second;
}

void Audit::denial(const Error& error, std::string_view address) {
  // A node that cannot confirm its policy is unavailable, and has denied nothing.
  if (error.code == ErrorCode::NotLeader) return;
  ++(error.code == ErrorCode::PermissionDenied ? denied_requests_ : refused_logins_);
  const Instant now = read_monotonic();
  const std::lock_guard lock(mutex_);
  if (!log_) return;
  if (const auto suppressed = denials_.take(now))
    log_->warn("access denied reason={} suppressed={} client={}", error.detail, *suppressed, address);
}

}  // namespace pawl::real::auth
