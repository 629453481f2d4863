#pragma once
// The files of one cluster's archive in a directory. Each name begins with the cluster's, so the files of
// several clusters and archivers can also share a directory or a bucket.

#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/recovery/archive.h"
#include "real/base/failure.h"

namespace pawl::real::backup {

struct ArchiveFileName {
  std::string cluster;
  recovery::ArchiveFile id;
  /// What follows the name of a finished file, such as `.open`.
  std::string suffix;
};

/// None if the name is not that of an archive's file.
std::optional<ArchiveFileName> parse_archive_name(const std::string& name);

/// Whether an operator who gives this path means an archive, and not a single backup file.
bool names_archive(const std::string& path);

class ArchiveDirectory final : public recovery::ArchiveReader {
 public:
  ArchiveDirectory(std::filesystem::path path, std::string cluster)
      : path_(std::move(path)), cluster_(std::move(cluster)) {}

  /// Finds the one archive in the directory or its subdirectories. DIRECTORY/CLUSTER chooses among several,
  /// also if they share the directory. Error: kExitData.
  static std::expected<ArchiveDirectory, Failure> find(const std::string& path);

  const std::filesystem::path& path() const { return path_; }
  std::string path_of(recovery::ArchiveFile file) const { return path_ / name_of(file); }
  /// The finished files as they are now, in ascending order.
  std::expected<std::vector<recovery::StoredFile>, Failure> list() const;
  /// A file was missing or could not be read.
  bool has_damage() const { return has_damage_; }

  /// As find() saw them, with the segment that is being written.
  const std::vector<recovery::ArchiveFile>& files() const override { return files_; }
  std::string name_of(recovery::ArchiveFile file) const override;
  recovery::Result<> read_base(
      recovery::ArchiveFile file,
      const std::function<recovery::Result<>(const v1::BackupPart&)>& visit) override;
  recovery::Result<> read_segment(
      recovery::ArchiveFile file,
      const std::function<recovery::Result<>(const recovery::ArchiveBlock&)>& visit) override;

 private:
  std::filesystem::path path_;
  std::string cluster_;
  std::vector<recovery::ArchiveFile> files_;
  bool has_damage_ = false;
};

}  // namespace pawl::real::backup
