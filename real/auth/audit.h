#pragma once
// Logs administrative actions, and logs and counts denials. Thread-safe.

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>

#include "core/base/error.h"
#include "real/auth/policy.h"
#include "real/base/line_budget.h"
#include "real/base/log.h"

namespace pawl::real::auth {

class Audit {
 public:
  /// Nothing is logged before this.
  void open(const Log& log);
  void action(const User* user, std::string_view what, const std::optional<Error>& failure = std::nullopt);
  /// For an action that a program repeats all the time. Returns false once an hour for each user and action.
  bool was_logged_lately(const User& user, const std::string& what);
  /// Rate-limited. The next line counts the denials that were left out.
  void denial(const Error& error, std::string_view address);
  std::uint64_t refused_logins() const { return refused_logins_; }
  std::uint64_t denied_requests() const { return denied_requests_; }

 private:
  std::atomic<std::uint64_t> refused_logins_ = 0;
  std::atomic<std::uint64_t> denied_requests_ = 0;
  std::mutex mutex_;
  std::optional<Log> log_;
  LineBudget denials_{10};
  std::set<std::pair<std::string, std::string>> repeated_actions_;
  Instant repeated_until_;
};

}  // namespace pawl::real::auth
