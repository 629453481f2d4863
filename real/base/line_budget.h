#pragma once
// Limits how many lines of one kind are logged in a second.

#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/time.h"

namespace pawl::real {

class LineBudget {
 public:
  explicit LineBudget(int lines_per_second) : lines_per_second_(lines_per_second) {}

  /// None if the line must be left out; otherwise how many were left out before it.
  std::optional<std::uint64_t> take(Instant now) {
    if (now >= window_end_) {
      window_end_ = now + seconds(1);
      lines_in_window_ = 0;
    }
    if (lines_in_window_ == lines_per_second_) {
      ++suppressed_;
      return std::nullopt;
    }
    ++lines_in_window_;
    return std::exchange(suppressed_, 0);
  }

 private:
  int lines_per_second_;
  Instant window_end_;
  int lines_in_window_ = 0;
  std::uint64_t suppressed_ = 0;
};

}  // namespace pawl::real
