#pragma once
// The node's log on stderr, as text or JSON (log_message.h describes the patterns):
//   2026-11-21T02:30:00.123456Z info  node 2: became leader group=0 term=7
// A background thread writes the lines from a bounded queue, so a stalled reader never blocks the node. When
// the queue is full the oldest lines are dropped, and their number is logged once the reader resumes.
// No two lines of a node have the same time, and those of several nodes may be sorted (shared_clock.h).

#include <fmt/format.h>

#include <atomic>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/ids.h"
#include "real/base/log_message.h"
#include "real/base/shared_clock.h"

namespace pawl::real {

enum class LogLevel : std::uint8_t { Debug, Info, Warn, Error };
enum class LogFormat : std::uint8_t { Text, Json };

/// Reads "debug", "info", "warn" or "error"; the error says so.
std::expected<LogLevel, std::string> parse_log_level(std::string_view text);

/// Waits until the lines queued so far are written, for at most a second. Call it before the process exits.
void flush_log();

/// Every part of a node holds a copy; all copies write from one level on. Safe in any thread.
class Log {
 public:
  Log(LogLevel least, NodeId node, LogFormat format = LogFormat::Text);

  bool writes(LogLevel level) const { return level >= least(); }
  LogLevel least() const { return shared_->least.load(std::memory_order_relaxed); }
  void set_least(LogLevel level) const { shared_->least.store(level, std::memory_order_relaxed); }
  /// By which the lines are dated.
  SharedClock& clock() const { return shared_->clock; }

  template <class... Parts>
  void debug(fmt::format_string<Parts...> text, Parts&&... parts) const {
    line(LogLevel::Debug, text, std::forward<Parts>(parts)...);
  }
  template <class... Parts>
  void info(fmt::format_string<Parts...> text, Parts&&... parts) const {
    line(LogLevel::Info, text, std::forward<Parts>(parts)...);
  }
  template <class... Parts>
  void warn(fmt::format_string<Parts...> text, Parts&&... parts) const {
    line(LogLevel::Warn, text, std::forward<Parts>(parts)...);
  }
  template <class... Parts>
  void error(fmt::format_string<Parts...> text, Parts&&... parts) const {
    line(LogLevel::Error, text, std::forward<Parts>(parts)...);
  }

  void write(LogLevel level, const LogMessage& message) const;
  /// The line that write() would queue now, including its newline.
  std::string format_line(LogLevel level, const LogMessage& message) const;

 private:
  template <class... Parts>
  void line(LogLevel level, fmt::format_string<Parts...> text, Parts&&... parts) const {
    if (writes(level)) write(level, log_message(text, std::forward<Parts>(parts)...));
  }

  struct Shared {
    explicit Shared(LogLevel level) : least(level) {}
    std::atomic<LogLevel> least;
    SharedClock clock;
  };
  std::shared_ptr<Shared> shared_;
  NodeId node_;
  LogFormat format_;
};

}  // namespace pawl::real
