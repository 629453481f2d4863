#include "real/base/log.h"

#include <fmt/chrono.h>
#include <poll.h>
#include <spdlog/async_logger.h>
#include <spdlog/details/thread_pool.h>
#include <spdlog/sinks/base_sink.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <ctime>
#include <mutex>
#include <thread>

namespace pawl::real {
namespace {

constexpr std::size_t kQueuedLinesMax = 8192;
constexpr std::chrono::seconds kFlushTimeout{1};

std::string_view name_of(LogLevel level) {
  switch (level) {
    case LogLevel::Debug: return "debug";
    case LogLevel::Info: return "info";
    case LogLevel::Warn: return "warn";
    case LogLevel::Error: return "error";
  }
  return "?";
}

std::string time_text(std::int64_t microsecond) {
  constexpr std::int64_t kSecond = 1'000'000;
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:06}Z",
                     fmt::gmtime(static_cast<std::time_t>(microsecond / kSecond)), microsecond % kSecond);
}

/// Avoids stdio, whose lock a blocked write would still hold at exit.
bool write_to_stderr(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(STDERR_FILENO, bytes.data(), bytes.size());
    if (written > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (written < 0 && errno == EAGAIN) {
      pollfd writable{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
      ::poll(&writable, 1, -1);
    } else if (written == 0 || errno != EINTR) {
      return false;
    }
  }
  return true;
}

/// Writes preformatted lines, and reports those lost to a full queue or a failed write.
class StderrSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  StderrSink(Log log, spdlog::details::thread_pool& queue) : log_(std::move(log)), queue_(queue) {}

  /// The number of lines written or dropped.
  std::uint64_t finished() const { return finished_; }

 private:
  void sink_it_(const spdlog::details::log_msg& line) override {
    const std::uint64_t overrun = queue_.overrun_counter();
    if (const std::uint64_t dropped = overrun + failed_ - reported_; dropped > 0) {
      const LogMessage report =
          log_message("dropped log lines: stderr was too slow or not writable count={}", dropped);
      if (write_to_stderr(log_.format_line(LogLevel::Warn, report))) reported_ += dropped;
    }
    if (!write_to_stderr({line.payload.data(), line.payload.size()})) ++failed_;
    finished_ = ++received_ + overrun;
  }
  void flush_() override {}

  Log log_;
  spdlog::details::thread_pool& queue_;
  std::uint64_t received_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t reported_ = 0;
  std::atomic<std::uint64_t> finished_ = 0;
};

class LogOutput {
 public:
  explicit LogOutput(const Log& log)
      : queue_(std::make_shared<spdlog::details::thread_pool>(kQueuedLinesMax, 1)),
        sink_(std::make_shared<StderrSink>(log, *queue_)),
        logger_(std::make_shared<spdlog::async_logger>("", sink_, queue_,
                                                       spdlog::async_overflow_policy::overrun_oldest)) {}

  void submit(std::string_view line) {
    ++submitted_;
    logger_->log(spdlog::level::info, spdlog::string_view_t(line));
  }

  /// spdlog's asynchronous flush does not wait, so this counts lines instead.
  void flush() const {
    const std::uint64_t target = submitted_;
    const auto deadline = std::chrono::steady_clock::now() + kFlushTimeout;
    while (sink_->finished() < target && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }

 private:
  std::shared_ptr<spdlog::details::thread_pool> queue_;
  std::shared_ptr<StderrSink> sink_;
  std::shared_ptr<spdlog::async_logger> logger_;
  std::atomic<std::uint64_t> submitted_ = 0;
};

/// Created by the first Log and never destroyed: that would join a thread that may be blocked in write().
constinit std::atomic<LogOutput*> g_log_output = nullptr;

}  // namespace

std::expected<LogLevel, std::string> parse_log_level(std::string_view text) {
  if (text == "debug") return LogLevel::Debug;
  if (text == "info") return LogLevel::Info;
  if (text == "warn") return LogLevel::Warn;
  if (text == "error") return LogLevel::Error;
  return std::unexpected(fmt::format("--log: invalid value '{}'; use debug, info, warn or error", text));
}

void flush_log() {
  if (const LogOutput* output = g_log_output) output->flush();
}

Log::Log(LogLevel least, NodeId node, LogFormat format)
    : shared_(std::make_shared<Shared>(least)), node_(node), format_(format) {
  static std::once_flag started;
  std::call_once(started, [this] { g_log_output = std::make_unique<LogOutput>(*this).release(); });
}

void Log::write(LogLevel level, const LogMessage& message) const {
  if (writes(level)) g_log_output.load()->submit(format_line(level, message));
}

std::string Log::format_line(LogLevel level, const LogMessage& message) const {
  const std::string time = time_text(clock().tick());
  if (format_ == LogFormat::Text)
    return fmt::format("{} {:5} node {}: {}\n", time, name_of(level), node_.value, message.text());
  return fmt::format(R"({{"time":"{}","level":"{}","node":{},{}}})", time, name_of(level), node_.value,
                     message.json_members()) +
         '\n';
}

}  // namespace pawl::real
