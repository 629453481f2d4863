#include "sim/evidence/stacks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> core_files_in(const fs::path& directory) {
  std::vector<fs::path> cores;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory, error))
    if (entry.path().extension() == ".core") cores.push_back(entry.path());
  std::ranges::sort(cores);
  return cores;
}

fs::path sibling(fs::path core, const char* extension) { return core.replace_extension(extension); }

/// False if gdb cannot be run.
bool write_stack(const fs::path& core) {
  // Nothing is fetched, and no script of the user or of the program runs.
  std::vector<std::string> words{"gdb",
                                 "-batch",
                                 "-nx",
                                 "-iex",
                                 "set debuginfod enabled off",
                                 "-iex",
                                 "set auto-load off",
                                 "-ex",
                                 "backtrace 100",
                                 "-ex",
                                 "thread apply all backtrace 100",
                                 fs::absolute(sibling(core, ".exe")),
                                 fs::absolute(core)};
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  const fs::path stack = sibling(core, ".stack");
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, stack.c_str(), O_WRONLY | O_CREAT | O_TRUNC,
                                   0666);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t child = 0;
  const bool has_started = posix_spawnp(&child, "gdb", &actions, nullptr, arguments.data(), environ) == 0;
  posix_spawn_file_actions_destroy(&actions);
  while (has_started && waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
  std::error_code ignored;
  if (!has_started) fs::remove(stack, ignored);
  return has_started;
}

}  // namespace

void remove_core_files(const fs::path& directory) {
  std::error_code ignored;
  for (const fs::path& core : core_files_in(directory))
    for (const char* extension : {".core", ".exe", ".stack"}) fs::remove(sibling(core, extension), ignored);
}

std::string explain_core_files(const fs::path& directory) {
  std::string text;
  for (const fs::path& core : core_files_in(directory)) {
    text += fmt::format("  core file: gdb {} {}\n", shell_word(sibling(core, ".exe").string()),
                        shell_word(core.string()));
    if (write_stack(core)) text += fmt::format("  stack: {}\n", sibling(core, ".stack").string());
  }
  return text;
}

}  // namespace pawl::sim
