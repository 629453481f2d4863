#include "real/cli/backup_rotation.h"

#include <absl/time/clock.h>
#include <absl/time/time.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>
#include <tuple>
#include <vector>

#include "real/backup/file.h"
#include "real/cli/backup_upload.h"
#include "real/cli/signal_handlers.h"
#include "real/disk/durable_file.h"

namespace pawl::real::cli {
namespace {

constexpr const char* kBackupNameFormat = "pawl-%Y%m%dT%H%M%SZ.backup";

/// Such names sort by time.
bool is_backup_name(std::string name) {
  for (char& c : name)
    if (c >= '0' && c <= '9') c = '0';
  return name == "pawl-00000000T000000Z.backup";
}

/// A run that is alive writes more often than this.
constexpr std::chrono::minutes kPartialFileAgeMax{10};

bool is_left_by_dead_run(const std::filesystem::path& file) {
  const std::string name = file.filename();
  const std::size_t suffix = name.find(".partial-");
  if (suffix == std::string::npos || !is_backup_name(name.substr(0, suffix))) return false;
  std::error_code error;
  const auto written = std::filesystem::last_write_time(file, error);
  return !error && std::filesystem::file_time_type::clock::now() - written > kPartialFileAgeMax;
}

/// Reads only the header. Absent if that cannot be read.
std::optional<std::string> cluster_of_backup(const std::filesystem::path& file) {
  std::optional<std::string> name;
  std::ignore = backup::read_backup(file, [&](const v1::BackupPart&, const backup::Contents& contents) {
    name = contents.header().cluster_name();
    return backup::Checked(std::unexpected("the rest is not needed"));
  });
  return name;
}

}  // namespace

std::expected<std::string, Failure> next_backup_path(const std::string& directory, bool awaits_upload) {
  if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
    return std::unexpected(
        Failure{kExitUsage, fmt::format("--keep needs a directory, and '{}' is none", directory)});
  std::filesystem::path path(directory);
  if (awaits_upload) {
    path /= "pending";
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return std::unexpected(cannot("create", path));
  }
  return (path / absl::FormatTime(kBackupNameFormat, absl::Now(), absl::UTCTimeZone())).string();
}

std::expected<std::string, Failure> keep_uploaded_backup(const std::string& path) {
  const std::filesystem::path pending(path);
  const std::filesystem::path kept = pending.parent_path().parent_path() / pending.filename();
  if (::rename(pending.c_str(), kept.c_str()) != 0)
    return std::unexpected(cannot("move the uploaded backup to", kept));
  return kept.string();
}

std::expected<void, Failure> delete_old_backups(const std::string& newest, std::uint64_t keep,
                                                const std::string& prune) {
  const std::filesystem::path kept(newest);
  const std::optional<std::string> cluster = cluster_of_backup(kept);
  std::vector<std::filesystem::path> own;
  std::vector<std::filesystem::path> unwanted;
  std::uint64_t foreign_count = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file(kept.parent_path(), error), end; !error && file != end;
       file.increment(error)) {
    const std::filesystem::path& path = file->path();
    if (is_left_by_dead_run(path)) unwanted.push_back(path);
    if (!is_backup_name(path.filename()) || path.filename() == kept.filename()) continue;
    std::error_code ignored;
    if (file->file_size(ignored) == 0 || (cluster && cluster_of_backup(path) == cluster))
      own.push_back(path);
    else
      ++foreign_count;
  }
  // A backup dated after the newest one came from a wrong clock, and must not be kept indefinitely.
  std::ranges::sort(own, {}, [&](const std::filesystem::path& path) {
    return std::pair(path.filename() < kept.filename(), path.filename());
  });
  std::expected<void, std::string> pruned;
  for (std::size_t i = 0; own.size() - i >= keep && pruned; ++i) {
    if (!prune.empty()) pruned = run_for_backup(prune, own[i], EndNoted::is_wanted);
    if (pruned) unwanted.push_back(own[i]);
  }
  for (const std::filesystem::path& path : unwanted)
    if (!error) std::filesystem::remove(path, error);
  if (foreign_count > 0)
    fmt::print(stderr,
               "pawl: warning: the directory also has backups that are unreadable or of another cluster "
               "({}); they are never deleted\n",
               foreign_count);
  if (!pruned)
    return std::unexpected(Failure{
        kExitDisk, fmt::format("saved and uploaded {}, but the prune command {}; the next run repeats it",
                               newest, pruned.error())});
  if (!error) return {};
  return std::unexpected(Failure{
      kExitDisk, fmt::format("saved {}, but cannot delete older backups: {}", newest, error.message())});
}

}  // namespace pawl::real::cli
