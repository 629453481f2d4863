#include "real/cli/backup_upload.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <thread>
#include <vector>

#include "real/base/clock.h"

namespace pawl::real::cli {
namespace {

constexpr Duration kUploadProgressInterval = seconds(10);
/// From SIGTERM to SIGKILL.
constexpr Duration kUploadStopTimeout = seconds(5);

std::vector<std::string> environment_for_backup(const std::filesystem::path& file) {
  std::error_code ignored;
  std::vector<std::string> variables{"PAWL_BACKUP_FILE=" + std::filesystem::absolute(file, ignored).string(),
                                     "PAWL_BACKUP_NAME=" + file.filename().string()};
  for (char** it = environ; *it != nullptr; ++it)
    if (const std::string_view variable = *it;
        !variable.starts_with("PAWL_BACKUP_FILE=") && !variable.starts_with("PAWL_BACKUP_NAME="))
      variables.emplace_back(variable);
  return variables;
}

/// In a process group of its own. The error is an errno.
std::expected<pid_t, int> spawn_shell(std::string command, std::vector<std::string> variables) {
  std::string shell = "/bin/sh";
  std::string option = "-c";
  const std::array<char*, 4> arguments{shell.data(), option.data(), command.data(), nullptr};
  std::vector<char*> environment;
  environment.reserve(variables.size() + 1);
  for (std::string& variable : variables) environment.push_back(variable.data());
  environment.push_back(nullptr);

  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  // gRPC ignores SIGPIPE, which a pipeline in the command needs.
  sigset_t defaults;
  ::sigemptyset(&defaults);
  ::sigaddset(&defaults, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&attributes, &defaults);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
  pid_t process = 0;
  const int error =
      ::posix_spawn(&process, shell.c_str(), &files, &attributes, arguments.data(), environment.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (error != 0) return std::unexpected(error);
  return process;
}

/// Returns the wait status. The error is an errno.
std::expected<int, int> await_shell(pid_t process, const ShouldStop& should_stop) {
  const Instant began = read_monotonic();
  Instant report_at = began + kUploadProgressInterval;
  Instant kill_at = kNever;
  while (true) {
    int status = 0;
    const pid_t ended = ::waitpid(process, &status, WNOHANG);
    if (ended == process) return status;
    if (ended < 0 && errno != EINTR) return std::unexpected(errno);
    const Instant now = read_monotonic();
    if (should_stop() && kill_at == kNever) {
      ::kill(-process, SIGTERM);
      kill_at = now + kUploadStopTimeout;
    }
    if (now >= kill_at) ::kill(-process, SIGKILL);
    if (now >= report_at) {
      fmt::print(stderr, "pawl: the command has run for {} s\n", (now - began).ns / seconds(1).ns);
      report_at = now + kUploadProgressInterval;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

}  // namespace

std::expected<void, std::string> run_for_backup(const std::string& command, const std::string& path,
                                                const ShouldStop& should_stop) {
  const auto process = spawn_shell(command, environment_for_backup(path));
  const std::expected<int, int> status =
      process ? await_shell(*process, should_stop) : std::unexpected(process.error());
  if (!status) return std::unexpected(fmt::format("could not be run: {}", std::strerror(status.error())));
  if (WIFSIGNALED(*status)) return std::unexpected(fmt::format("was ended by signal {}", WTERMSIG(*status)));
  if (WEXITSTATUS(*status) != 0) return std::unexpected(fmt::format("exited with {}", WEXITSTATUS(*status)));
  // A command may handle the signal and exit with 0 without having finished.
  if (should_stop()) return std::unexpected("was interrupted");
  return {};
}

}  // namespace pawl::real::cli
