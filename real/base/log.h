#pragma once
// Log lines that a person can read, on stderr, one write a line so that lines of several threads never mix:
//   2026-11-21T02:30:00.123456Z info  node 2: leads term 7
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
#include "real/base/shared_clock.h"

namespace pawl::real {

enum class LogLevel : std::uint8_t { Debug, Info, Warn, Error };

/// Reads "debug", "info", "warn" or "error"; the error says so.
std::expected<LogLevel, std::string> parse_log_level(std::string_view text);

/// Every part of a node holds a copy; all copies write from one level on. Safe in any thread.
class Log {
 public:
  Log(LogLevel least, NodeId node) : shared_(std::make_shared<Shared>(least)), node_(node) {}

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

  /// Writes `text` whatever it holds; control characters are shown, not sent to the terminal.
  void write(LogLevel level, std::string_view text) const;

 private:
  template <class... Parts>
  void line(LogLevel level, fmt::format_string<Parts...> text, Parts&&... parts) const {
    if (writes(level)) write(level, fmt::format(text, std::forward<Parts>(parts)...));
  }

  struct Shared {
    explicit Shared(LogLevel level) : least(level) {}
    std::atomic<LogLevel> least;
    SharedClock clock;
  };
  std::shared_ptr<Shared> shared_;
  NodeId node_;
};

}  // namespace pawl::real
