#pragma once
// A directory of backups that are named after their times, for `pawl backup DIRECTORY --keep N`.

#include <cstdint>
#include <expected>
#include <string>

#include "real/base/failure.h"

namespace pawl::real::cli {

/// The path for a backup that begins now. The directory must exist.
std::expected<std::string, Failure> next_backup_path(const std::string& directory);

/// Deletes the oldest backups of its cluster beside `newest` until `keep` are left, including that one, and
/// the partial files of dead runs. `keep` is at least 1. Other files are not touched.
std::expected<void, Failure> delete_old_backups(const std::string& newest, std::uint64_t keep);

}  // namespace pawl::real::cli
