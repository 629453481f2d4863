#include "sim/cli/saved_failure.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

/// Files of earlier releases have it too, so it must not change.
constexpr std::string_view kSavedFailureMark =
    "# The choices at the end reproduce exactly one run, which violated `";

}  // namespace

std::string saved_failure_header(std::string_view oracle, std::string_view detail) {
  return fmt::format("{}{}`:\n# {}\n", kSavedFailureMark, oracle, single_line(detail));
}

std::string tell_if_not_reproduced(std::FILE* out, const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return {};
  std::string line;
  std::getline(std::ifstream(path), line);
  if (!line.starts_with(kSavedFailureMark)) return {};
  line.erase(0, kSavedFailureMark.size());
  std::string note = fmt::format(
      "{} was saved for a violation of `{}`, and no longer reproduces it. Either the bug is fixed, "
      "or the programs or the simulator have changed so that the same choices give another run.",
      path, single_line(line.substr(0, line.find('`'))));
  fmt::print(out, "note: {}\n", note);
  return note;
}

}  // namespace pawl::sim
