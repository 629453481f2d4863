#pragma once
// Reads the real files that a host gets copies of.

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/disk/copied_file.h"

namespace pawl::sim::external {

/// What a block copies to each of its hosts. Members throw CannotSimulate and filesystem_error.
class FileCopies {
 public:
  template <class Block>
  void add_block(const Block& block) {
    for (const std::string& path : block.files()) add_named(path, false);
    for (const std::string& path : block.templates()) add_named(path, true);
  }
  /// In the order of their names.
  std::vector<CopiedFile> take();

 private:
  friend std::vector<CopiedFile> copy_of_bind(const std::filesystem::path& path, const std::string& name);

  void add_named(const std::filesystem::path& path, bool is_template);
  void add(const std::filesystem::path& path, const std::string& name, bool is_template);
  std::string content_of(const std::filesystem::path& path);

  bool is_of_bind_ = false;
  std::vector<CopiedFile> files_;
  std::map<std::string, std::pair<std::filesystem::path, bool>> named_;
  /// The directories that are being copied.
  std::set<std::filesystem::path> ancestors_;
  std::uintmax_t total_ = 0;
};

/// The source of a bind mount under this name. The links within it stay links.
std::vector<CopiedFile> copy_of_bind(const std::filesystem::path& path, const std::string& name);

}  // namespace pawl::sim::external
