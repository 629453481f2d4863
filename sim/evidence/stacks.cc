#include "sim/evidence/stacks.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "sim/base/strings.h"
#include "sim/base/subprocess.h"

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
  // Nothing is fetched, and no script of the user or of the program runs. A string may be a credential, so
  // only its first character is shown.
  const auto gdb =
      run_tool({"gdb", "-batch", "-nx", "-iex", "set debuginfod enabled off", "-iex", "set auto-load off",
                "-iex", "set print elements 1", "-ex", "backtrace 100", "-ex",
                "thread apply all backtrace 100", fs::absolute(sibling(core, ".exe")), fs::absolute(core)});
  return gdb && (std::ofstream(sibling(core, ".stack")) << gdb->output).good();
}

}  // namespace

bool has_core_files(const fs::path& directory) { return !core_files_in(directory).empty(); }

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
