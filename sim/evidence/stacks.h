#pragma once
// The core files that a run has left in a directory, and their stacks. NAME.core belongs to the program
// NAME.exe.

#include <filesystem>
#include <string>

namespace pawl::sim {

bool has_core_files(const std::filesystem::path& directory);
/// Removes those of an earlier run.
void remove_core_files(const std::filesystem::path& directory);
/// Writes NAME.stack for each core file, if gdb is installed. Returns lines that tell how to open them.
std::string explain_core_files(const std::filesystem::path& directory);

}  // namespace pawl::sim
