#include "sim/programs/cli/server_guess.h"

#include <fmt/format.h>
#include <glob.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <fstream>

#include "sim/base/strings.h"
#include "sim/programs/cli/command.h"
#include "sim/programs/host/templates.h"

namespace pawl::sim::external {
namespace {

/// Returns the entries of the working directory that this script seems to import.
std::vector<std::string> modules_beside(const std::filesystem::path& script) {
  const std::string extension = script.extension();
  constexpr std::array<std::string_view, 4> kOfNode{".js", ".cjs", ".mjs", ".ts"};
  const bool is_of_node = std::ranges::count(kOfNode, extension) > 0;
  if (extension != ".py" && !is_of_node) return {};
  std::vector<std::string> names;
  if (is_of_node) names = {"package.json", "node_modules"};
  std::ifstream file(script);
  for (std::string line; std::getline(file, line);) {
    if (!line.contains("import") && !line.contains("require") && !line.contains("from ")) continue;
    const auto separates = [](unsigned char byte) {
      return std::ispunct(byte) != 0 && byte != '_' && byte != '-';
    };
    std::ranges::replace_if(line, separates, ' ');
    for (const std::string& word : split_words(line)) names.insert(names.end(), {word, word + extension});
  }
  std::erase_if(names, [](const std::string& name) { return access(name.c_str(), F_OK) != 0; });
  return names;
}

/// Debian keeps servers where a user's PATH does not lead. Empty if the program is in none of these places.
std::string outside_path(const std::string& name) {
  if (name.find_first_of("/*?[\\") != std::string::npos) return {};
  for (const char* directory : {"/usr/sbin", "/usr/lib/postgresql/*/bin"}) {
    glob_t found{};
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet.
    const bool is_found = glob(fmt::format("{}/{}", directory, name).c_str(), 0, nullptr, &found) == 0;
    std::string path = is_found ? found.gl_pathv[found.gl_pathc - 1] : "";
    globfree(&found);
    if (is_found) return path;
  }
  return {};
}

std::string own_user_name() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  getpwuid_r(getuid(), &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? "postgres" : found->pw_name;
}

/// PostgreSQL does not make its data directory, and Debian's has its socket in a directory of the system. It
/// does not start if a power cut has emptied a lock file, so start scripts remove those.
void adapt_to_postgres(std::vector<std::string>& words, ServerGuess& guess) {
  if (std::ranges::count(words, "-k") == 0) words.insert(words.end(), {"-k", "/tmp"});
  const auto option = std::ranges::find(words, "-D");
  if (option == words.end() || std::next(option) == words.end()) return;
  const std::string& directory = *std::next(option);
  guess.command = fmt::format("rm -f {}/postmaster.pid /tmp/.s.PGSQL.*; exec", shell_word(directory));
  std::error_code error;
  if (std::filesystem::exists(std::filesystem::path(directory) / "PG_VERSION", error)) {
    guess.client_arguments = " --user " + shell_word(own_user_name());
    return;
  }
  const std::filesystem::path initdb = std::filesystem::path(words.front()).replace_filename("initdb");
  guess.prepare =
      fmt::format("{} --no-sync --auth trust {}", shell_word(initdb.string()), shell_word(directory));
}

}  // namespace

std::set<std::string> local_files_in(const std::vector<std::string>& words) {
  std::set<std::string> names;
  for (const std::string& word : words) {
    for (const std::string& text : {word, word.substr(word.find('=') + 1)}) {
      const std::filesystem::path path = std::filesystem::path(text).lexically_normal();
      std::error_code error;
      if (path.empty() || path.is_absolute() || !std::filesystem::exists(path, error)) continue;
      if (const std::string first = *path.begin(); first != "." && first != "..") names.insert(first);
    }
  }
  for (std::vector<std::string> unread(names.begin(), names.end()); !unread.empty();) {
    const std::string script = std::move(unread.back());
    unread.pop_back();
    for (const std::string& module : modules_beside(script))
      if (names.insert(module).second) unread.push_back(module);
  }
  return names;
}

std::expected<ServerGuess, std::string> guess_server(std::vector<std::string> words) {
  auto program = resolve_command({words.front()});
  if (const std::string path = program ? "" : outside_path(words.front()); !path.empty()) {
    words.front() = path;
    program = resolve_command({path});
  }
  if (!program) return std::unexpected(program.error());
  ServerGuess guess{.name = std::filesystem::path(words.front()).filename(), .command = "exec"};
  // A program from PATH is no file of this directory, even if one has its name.
  guess.files = local_files_in({words.begin() + (words.front().contains('/') ? 0 : 1), words.end()});
  if (guess.name == "postgres") adapt_to_postgres(words, guess);
  for (const std::string& word : words) {
    // A host has only copies of this directory's files, and nothing above it.
    const bool is_above = word.starts_with("../");
    guess.command += ' ' + shell_word_with_variables(
                               is_above ? std::filesystem::absolute(word).lexically_normal().string() : word);
  }
  return guess;
}

}  // namespace pawl::sim::external
