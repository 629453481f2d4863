#pragma once
// A directory of backups that are named after their times, for `pawl backup DIRECTORY --keep N`.

#include <cstdint>
#include <expected>
#include <string>

#include "real/base/failure.h"

namespace pawl::real::cli {

/// The path for a backup that begins now. The directory must exist. A backup that awaits an upload lies in a
/// subdirectory, so that it displaces no backup that has been uploaded.
std::expected<std::string, Failure> next_backup_path(const std::string& directory, bool awaits_upload);

/// Moves an uploaded backup out of that subdirectory, and returns its new path.
std::expected<std::string, Failure> keep_uploaded_backup(const std::string& path);

/// Deletes the oldest backups of its cluster beside `newest` until `keep` are left, including that one, and
/// the partial files of dead runs. `keep` is at least 1. Other files are not touched. A backup stays until
/// the shell command `prune`, if there is one, has deleted its copy.
std::expected<void, Failure> delete_old_backups(const std::string& newest, std::uint64_t keep,
                                                const std::string& prune = {});

}  // namespace pawl::real::cli
