#pragma once
// A real directory that lives as long as its object.

#include <filesystem>

namespace pawl::sim::external {

/// Made with a random name of fixed length, and removed with all that it holds.
class TemporaryDirectory {
 public:
  /// Throws CannotSimulate.
  explicit TemporaryDirectory(const std::filesystem::path& parent);
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  /// Canonical.
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

/// Throws CannotSimulate with the text of errno unless `is_ok`.
void require_file(bool is_ok, const std::filesystem::path& path);

}  // namespace pawl::sim::external
