#include "sim/cli/files.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "sim/base/user_files.h"
#include "sim/cli/complain.h"

namespace pawl::sim {
namespace fs = std::filesystem;

std::expected<std::vector<std::string>, std::string> scenario_files(const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::error_code error;
    if (!fs::is_directory(path, error)) {
      files.push_back(path);
      continue;
    }
    std::vector<std::string> below;
    for (auto at = fs::recursive_directory_iterator(path, error); !error && at != fs::end(at);
         at.increment(error))
      if (at->path().extension() == ".textproto") below.push_back(at->path().string());
    if (error) return std::unexpected(fmt::format("{}: {}", path, error.message()));
    if (below.empty())
      return std::unexpected(fmt::format("{}: the directory contains no scenario (*.textproto)", path));
    std::ranges::sort(below);
    files.insert(files.end(), below.begin(), below.end());
  }
  return files;
}

std::expected<std::shared_ptr<const ChoiceList>, std::string> read_choices(const std::string& path) {
  if (path.empty()) return nullptr;
  const auto text = read_input(path, {"a list of choices", 256});
  if (!text) return std::unexpected(text.error());
  auto list = list_of(*text);
  if (!list) return std::unexpected(fmt::format("{}: {}", path, list.error()));
  return std::make_shared<const ChoiceList>(std::move(*list));
}

bool write_file(const std::string& path, const std::string& text) {
  if (path == "-") {
    fmt::print("{}", text);
    return std::fflush(stdout) == 0;
  }
  if (is_input(path)) {
    complain(fmt::format("{} is an input, and stays as it is; choose another place for the output", path));
    return false;
  }
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text;
  if (file.is_open()) mark_as_result(path);
  file.close();
  if (!file.fail()) return true;
  complain(fmt::format("{}: cannot be written; check that its directory exists and is writable", path));
  return false;
}

}  // namespace pawl::sim
