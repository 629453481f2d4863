#include "sim/programs/containers/unprotected_data.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

/// Servers sync their lock files, and entry points the files of accounts. Each start writes those again.
bool is_made_at_each_start(const fs::path& file) {
  return lies_in(file.native(), "/run") || lies_in(file.native(), "/var/run") ||
         file.parent_path() == "/etc" || file.extension() == ".lock" || file.extension() == ".pid";
}

/// A server makes subdirectories as it goes, so this is the outermost directory that the image leaves empty.
fs::path data_directory_of(const fs::path& file, const std::string& image) {
  const auto is_unused = [&](const fs::path& directory) {
    std::error_code error;
    return directory != "/" && (fs::is_empty(image + directory.native(), error) || error);
  };
  fs::path directory = file.parent_path();
  while (is_unused(directory.parent_path())) directory = directory.parent_path();
  return directory;
}

}  // namespace

std::vector<std::string> unprotected_directories(const ContainerFiles& files) {
  std::set<std::string> all;
  for (const std::string& file : files.synced_paths)
    if (!is_made_at_each_start(file)) all.insert(data_directory_of(file, files.image));
  std::vector<std::string> outermost;
  for (const std::string& directory : all)
    if (std::ranges::none_of(outermost, [&](const std::string& outer) { return lies_in(directory, outer); }))
      outermost.push_back(directory);
  return outermost;
}

std::string directories_field(const std::vector<std::string>& directories) {
  return fmt::format("directories: [{:?}]", fmt::join(directories, ", "));
}

}  // namespace pawl::sim::external
