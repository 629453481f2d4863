#pragma once
// Rebuilds the state of every group from a backup file or an archive.

#include <vector>

#include "core/recovery/archive_replay.h"
#include "real/backup/file.h"
#include "real/backup/value_spill.h"

namespace pawl::real::backup {

/// A backup file fills only the header, the states, the counts and the time.
using Replayed = recovery::ArchivedState;

/// Validates every row and entry, and compares the state hashes. The states may have cold values, which
/// `spill` loads. Errors as with read_backup(), or those of `spill`.
std::expected<Replayed, Failure> replay_backup(const std::string& path, ValueSpill& spill);

/// The same for the archive in a directory. The other arguments are those of recovery::replay_archive().
std::expected<Replayed, Failure> replay_archive(const std::string& path, std::optional<std::uint64_t> time_us,
                                                recovery::ArchiveGoal goal, ValueSpill& spill);

}  // namespace pawl::real::backup
