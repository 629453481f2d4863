#include "real/cli/backup_rotation.h"

#include <absl/time/clock.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include <filesystem>
#include <set>
#include <system_error>

namespace pawl::real::cli {
namespace {

constexpr const char* kBackupNameFormat = "pawl-%Y%m%dT%H%M%SZ.backup";

/// Such names sort by time.
bool is_backup_name(std::string name) {
  for (char& c : name)
    if (c >= '0' && c <= '9') c = '0';
  return name == "pawl-00000000T000000Z.backup";
}

}  // namespace

std::expected<std::string, Failure> next_backup_path(const std::string& directory) {
  if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
    return std::unexpected(
        Failure{kExitUsage, fmt::format("--keep needs a directory, and '{}' is none", directory)});
  return (std::filesystem::path(directory) /
          absl::FormatTime(kBackupNameFormat, absl::Now(), absl::UTCTimeZone()))
      .string();
}

std::expected<void, Failure> delete_old_backups(const std::string& newest, std::uint64_t keep) {
  const std::filesystem::path kept(newest);
  std::set<std::filesystem::path> others;
  std::error_code error;
  for (std::filesystem::directory_iterator file(kept.parent_path(), error), end; !error && file != end;
       file.increment(error))
    if (is_backup_name(file->path().filename()) && file->path().filename() != kept.filename())
      others.insert(file->path());
  for (; !error && others.size() >= keep; others.erase(others.begin()))
    std::filesystem::remove(*others.begin(), error);
  if (!error) return {};
  return std::unexpected(Failure{
      kExitDisk, fmt::format("saved {}, but cannot delete older backups: {}", newest, error.message())});
}

}  // namespace pawl::real::cli
