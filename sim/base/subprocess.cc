#include "sim/base/subprocess.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <memory>
#include <thread>

namespace pawl::sim {
namespace {

struct CloseFile {
  void operator()(std::FILE* file) const { std::ignore = std::fclose(file); }
};
using TemporaryFile = std::unique_ptr<std::FILE, CloseFile>;

std::string whole_content(const TemporaryFile& file) {
  const int descriptor = fileno(file.get());
  std::string content(static_cast<std::size_t>(std::max<off_t>(0, lseek(descriptor, 0, SEEK_END))), '\0');
  content.resize(
      static_cast<std::size_t>(std::max<ssize_t>(0, pread(descriptor, content.data(), content.size(), 0))));
  return content;
}

int wait_for_tool(pid_t child, const std::function<bool()>& should_stop) {
  constexpr std::chrono::milliseconds kPollInterval{5};
  int status = -1;
  while (true) {
    const pid_t ended = waitpid(child, &status, should_stop ? WNOHANG : 0);
    if (ended > 0 || (ended < 0 && errno != EINTR)) return status;
    if (should_stop && should_stop()) kill(child, SIGKILL);
    std::this_thread::sleep_for(kPollInterval);
  }
}

}  // namespace

std::optional<ToolOutput> run_tool(std::vector<std::string> words, const std::function<bool()>& should_stop) {
  const TemporaryFile output(std::tmpfile());
  const TemporaryFile errors(std::tmpfile());
  if (!output || !errors) return std::nullopt;
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, fileno(output.get()), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, fileno(errors.get()), STDERR_FILENO);
  pid_t child = 0;
  const bool has_started =
      posix_spawnp(&child, words.front().c_str(), &actions, nullptr, arguments.data(), environ) == 0;
  posix_spawn_file_actions_destroy(&actions);
  if (!has_started) return std::nullopt;
  const int status = wait_for_tool(child, should_stop);
  return ToolOutput{status == 0, whole_content(output), whole_content(errors)};
}

}  // namespace pawl::sim
