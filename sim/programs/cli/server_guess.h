#pragma once
// What a scenario needs to run a server's command as the user typed it in the current directory.

#include <expected>
#include <set>
#include <string>
#include <vector>

namespace pawl::sim::external {

struct ServerGuess {
  /// The program's file name.
  std::string name;
  /// For a shell.
  std::string command;
  std::string prepare{};
  /// The entries of the current directory that it uses.
  std::set<std::string> files{};
  /// For the shipped client, each after a space.
  std::string client_arguments{};
};

/// `words` must not be empty. The error says why the program cannot run.
std::expected<ServerGuess, std::string> guess_server(std::vector<std::string> words);

/// The entries of the current directory that these words name, also after `=`.
std::set<std::string> local_files_in(const std::vector<std::string>& words);

}  // namespace pawl::sim::external
