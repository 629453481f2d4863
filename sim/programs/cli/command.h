#pragma once
// Turns a command as the user typed it into a program that starts the same way in any working directory.

#include <expected>
#include <string>
#include <vector>

#include "sim/linux/process.h"

namespace pawl::sim::external {

/// Looks the program up in PATH, makes arguments that name existing files absolute, and fixes the
/// environment. `command` must not be empty.
std::expected<Program, std::string> resolve_command(const std::vector<std::string>& command);

/// Looks a name without a slash up in PATH. The result is absolute.
std::expected<std::string, std::string> find_executable(const std::string& name);

/// Fixed, apart from the variables through which runtimes find themselves.
std::vector<std::string> program_environment();

/// The same for a networked host, which has a home of its own.
std::vector<std::string> host_environment();

/// The real directories below these mounts that this text names, such as /tmp/build.
std::vector<std::string> real_paths_in(const std::string& text, std::initializer_list<const char*> mounts);

}  // namespace pawl::sim::external
