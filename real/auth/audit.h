#pragma once
// Logs administrative actions and denials. Thread-safe.

#include <mutex>
#include <optional>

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
  /// Rate-limited. The next line counts the denials that were left out.
  void denial(const Error& error);

 private:
  std::mutex mutex_;
  std::optional<Log> log_;
  LineBudget denials_{10};
};

}  // namespace pawl::real::auth
