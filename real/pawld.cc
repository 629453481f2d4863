// pawld: one node. Reads its configuration, takes its data folder, listens, and turns the loop until it is
// told to leave. Exit codes are those of real/base/failure.h.

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <exception>
#include <span>

#include "core/base/check.h"
#include "real/base/memory_watch.h"
#include "real/base/openssl_exit.h"
#include "real/base/resolver.h"
#include "real/daemon.h"
#include "real/offline/offline.h"
#include "real/options/memory_limit.h"
#include "real/supervision.h"

namespace {

/// Set while the node runs; the offline commands have no log.
constinit const pawl::real::Log* g_log = nullptr;

void say_check(const pawl::CheckFailure& failure) {
  const auto message = pawl::real::log_message(
      "aborting: an internal check failed; please report this bug check={} file={} line={}", failure.fact,
      failure.file, failure.line);
  if (g_log != nullptr) {
    g_log->write(pawl::real::LogLevel::Error, message);
    return pawl::real::flush_log();
  }
  const std::string text = fmt::format("pawld: {}\n", message.text());
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
}

/// Keeps the lines that precede an uncaught exception.
void flush_log_on_terminate() {
  static const std::terminate_handler previous = std::get_terminate();
  std::set_terminate([] {
    pawl::real::flush_log();
    previous();
  });
}

/// Every client is a file: as many as this user may have.
void raise_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

int end_with(const pawl::real::Failure& failure) {
  std::FILE* stream = failure.exit_code == 0 ? stdout : stderr;
  // Whoever reads it may have had enough, as `head` has.
  const std::string text = fmt::format("{}{}\n", failure.exit_code == 0 ? "" : "pawld: ", failure.what);
  std::fwrite(text.data(), 1, text.size(), stream);
  return failure.exit_code;
}

}  // namespace

int main(int argc, char** argv) {
  using namespace pawl::real;
  pawl::set_check_handler(say_check);
  std::signal(SIGPIPE, SIG_IGN);
  // A file that may not grow any further is a write that fails.
  std::signal(SIGXFSZ, SIG_IGN);
  raise_file_limit();
  ResolverChoice::use_c_library();
  keep_openssl_at_exit();
  const std::span<const char* const> words(argv, static_cast<std::size_t>(argc));
  if (const auto done = run_offline(words.subspan(1))) return end_with(*done);
  defer_hangups();
  const auto memory_limit = cgroup_memory_limit();
  const Numbers defaults = default_numbers(memory_limit);
  const auto config = read_config(argc, argv, defaults);
  if (!config) return end_with(config.error());
  const Log log(config->log, config->id, config->log_format);
  g_log = &log;
  flush_log_on_terminate();
  if (config->stops_on_eof) stop_on_end_of_input();
  if (memory_limit && defaults != Numbers{}) {
    log.info(
        "scaled the default limits to the cgroup memory limit limit_mb={} quota_mb={} remembered_keys={} "
        "remembered_free_keys={}",
        *memory_limit >> 20U, config->numbers.quota_mb, config->numbers.remembered_keys,
        config->numbers.remembered_free_keys);
  }
  const std::jthread memory_watch = memory_limit ? watch_memory(*memory_limit, log) : std::jthread();
  const auto ended = run_daemon(*config, [&] { return read_config(argc, argv, defaults); }, log);
  g_log = nullptr;
  if (!ended) log.error("exiting exit_code={} error={}", ended.error().exit_code, ended.error().what);
  flush_log();
  return ended ? 0 : ended.error().exit_code;
}
