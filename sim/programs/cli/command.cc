#include "sim/programs/cli/command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <sstream>

#include "sim/base/strings.h"
#include "sim/programs/host/environment.h"
#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {
namespace {

/// Runtimes and their version managers need these to find themselves.
constexpr std::array kInheritedVariables{"PATH",       "HOME",        "JAVA_HOME", "LD_LIBRARY_PATH",
                                         "PYTHONPATH", "VIRTUAL_ENV", "NODE_PATH", "GEM_HOME",
                                         "GEM_PATH",   "DOTNET_ROOT"};

constexpr std::array kFixedVariables{"LANG=C.UTF-8", "TZ=UTC",
                                     // A cache that the first run writes would make the second one differ.
                                     "PYTHONDONTWRITEBYTECODE=1"};

/// Programs that were installed in the real home find themselves there through a variable.
struct InstalledInHome {
  const char* variable;
  const char* directory;
  /// In that directory, if anything is installed.
  const char* content;
};
constexpr std::array<InstalledInHome, 4> kInstalledInHome{{{"PYTHONUSERBASE", ".local", "lib"},
                                                           {"RUSTUP_HOME", ".rustup", "toolchains"},
                                                           {"ASDF_DATA_DIR", ".asdf", "installs"},
                                                           {"VOLTA_HOME", ".volta", "tools"}}};

std::string absolute_if_present(const std::string& word) {
  std::error_code error;
  if (word.empty() || !std::filesystem::exists(word, error)) return word;
  return std::filesystem::absolute(word).lexically_normal();
}

/// Also handles lists such as Java's class path.
std::string absolute_argument(const std::string& argument) {
  if (const std::string whole = absolute_if_present(argument); whole != argument) return whole;
  const std::size_t colon = argument.find(':');
  if (colon == std::string::npos) return argument;
  return absolute_if_present(argument.substr(0, colon)) + ':' + absolute_argument(argument.substr(colon + 1));
}

/// In the script of `sh -c`, replaces the plain words that name files.
std::string absolute_script(const std::string& script) {
  const std::size_t space = script.find(' ');
  std::string word = script.substr(0, space);
  std::error_code error;
  if (std::filesystem::is_regular_file(word, error)) word = shell_word(absolute_if_present(word));
  return space == std::string::npos ? word : word + ' ' + absolute_script(script.substr(space + 1));
}

}  // namespace

std::expected<std::string, std::string> find_executable(const std::string& name) {
  const auto is_executable = [](const std::string& path) {
    std::error_code error;
    return std::filesystem::is_regular_file(path, error) && access(path.c_str(), X_OK) == 0;
  };
  const char* search_path = std::getenv("PATH");
  std::istringstream directories(name.contains('/')       ? ""
                                 : search_path != nullptr ? search_path
                                                          : "/usr/bin:/bin");
  for (std::string directory; std::getline(directories, directory, ':');) {
    const std::string path = std::filesystem::path(directory) / name;
    if (is_executable(path)) return absolute_if_present(path);
  }
  if (name.contains('/') && is_executable(name)) return absolute_if_present(name);
  std::string reason = name.contains('/') ? "no such file" : "not found in PATH";
  if (is_executable(name))
    reason += "; write ./" + name;
  else if (access(name.c_str(), F_OK) == 0)
    reason = "it is not an executable file; use chmod +x, or name its interpreter first";
  return std::unexpected(single_line(fmt::format("cannot run {}: {}", shell_word(name), reason)));
}

std::vector<std::string> real_paths_in(const std::string& text, std::initializer_list<const char*> mounts) {
  std::set<std::string> paths;
  for (const std::string mount : mounts) {
    for (std::size_t at = 0; (at = text.find(mount + '/', at)) != std::string::npos; ++at) {
      // The name may be a word of a shell command, or part of an argument.
      for (const char* ends : {"/:;&|<>() \t\n\"'", "/\n"}) {
        const std::string path = text.substr(at, text.find_first_of(ends, at + mount.size() + 1) - at);
        std::error_code error;
        if (path.size() > mount.size() + 1 && std::filesystem::is_directory(path, error)) paths.insert(path);
      }
    }
  }
  return {paths.begin(), paths.end()};
}

std::vector<std::string> program_environment() {
  std::vector<std::string> environment(kFixedVariables.begin(), kFixedVariables.end());
  environment.insert(environment.end(), kRuntimeVariables.begin(), kRuntimeVariables.end());
  for (const char* name : kInheritedVariables)
    if (const char* value = std::getenv(name)) environment.push_back(fmt::format("{}={}", name, value));
  return environment;
}

std::vector<std::string> host_environment() {
  std::vector<std::string> environment = program_environment();
  std::erase_if(environment, [](const std::string& setting) { return setting.starts_with("HOME="); });
  environment.push_back(fmt::format("HOME={}", kHomeMount));
  const char* const real_home = std::getenv("HOME");
  if (real_home == nullptr) return environment;
  for (const auto& [variable, directory, content] : kInstalledInHome) {
    const std::filesystem::path path = std::filesystem::path(real_home) / directory;
    std::error_code error;
    if (std::filesystem::is_directory(path / content, error))
      environment.push_back(fmt::format("{}={}", variable, path.string()));
  }
  return environment;
}

std::expected<Program, std::string> resolve_command(const std::vector<std::string>& command) {
  const auto path = find_executable(command.front());
  if (!path) return std::unexpected(path.error());
  Program program{*path, {*path}, program_environment()};
  for (std::size_t i = 1; i < command.size(); ++i) {
    const std::string& previous = command[i - 1];
    if (previous == "-c" && command.front().ends_with("sh"))
      program.arguments.push_back(absolute_script(command[i]));
    else
      program.arguments.push_back(previous == "-m" ? command[i] : absolute_argument(command[i]));
  }
  // Python looks for the module of -m, and Java for classes, in the working directory.
  const std::string here = std::filesystem::current_path();
  if (command.size() > 1 && command[1] == "-m" && std::getenv("PYTHONPATH") == nullptr)
    program.environment.push_back("PYTHONPATH=" + here);
  if (command.front().ends_with("java")) program.environment.push_back("CLASSPATH=" + here);
  return program;
}

}  // namespace pawl::sim::external
