#pragma once
// Uploads an archive's finished files in their order, and deletes the expired ones. Bases and segments have a
// thread each, so that a large base delays no segment.

#include <array>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "real/backup/archive_directory.h"
#include "real/cli/backup_upload.h"

namespace pawl::real::cli {

class ArchiveUploads {
 public:
  ArchiveUploads(backup::ArchiveDirectory directory, RemoteCommands remote, Duration retention);
  /// Gives the files that are left some seconds to be uploaded.
  ~ArchiveUploads();

  /// A file has been finished.
  void notify();
  /// Whether the file and all earlier ones of its kind have been uploaded. Without a command, they count as
  /// such.
  bool has_uploaded(recovery::ArchiveFile file) const;

 private:
  using Kind = recovery::ArchiveFile::Kind;

  void run(Kind kind);
  std::expected<void, std::string> upload(Kind kind, const std::vector<recovery::StoredFile>& files);
  std::expected<void, std::string> delete_expired(const std::vector<recovery::StoredFile>& files);
  std::string record_path(Kind kind) const;
  bool should_stop() const;

  const backup::ArchiveDirectory directory_;
  RemoteCommands remote_;
  Duration retention_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t notifications_ = 0;
  Instant stopping_since_ = kNever;
  /// By kind, the last file that was uploaded.
  std::array<recovery::ArchiveFile, 2> uploaded_{};
  std::array<std::jthread, 2> threads_;
};

}  // namespace pawl::real::cli
