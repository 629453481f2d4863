#pragma once
// What a log line that comes again and again is worth: it is said at first, then when a minute has passed,
// ten, sixty, with how often it came meanwhile. A member that hears nobody for a weekend says so a hundred
// times, not a million.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "real/base/log_message.h"

namespace pawl::real {

class Seldom {
 public:
  /// The line to write now, or nothing.
  std::optional<LogMessage> pass(LogMessage message, Instant now);
  /// Things are otherwise now: what comes next is news.
  void forget() { lines_.clear(); }

 private:
  struct Line {
    std::uint64_t count = 0;
    std::uint64_t withheld = 0;
    std::uint32_t told_late = 0;
    Instant next;
  };
  std::map<std::string, Line> lines_;
};

}  // namespace pawl::real
