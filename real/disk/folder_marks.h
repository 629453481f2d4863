#pragma once
// Detects a data directory that is not as its node left it. DIR/marks records the inode number and birth time
// of the directory, the lock file, the journal segments and of the marks file itself; no copy has the same.
// The file gets a new inode at every start and graceful shutdown, so a backup that is written into the
// existing files is detected too. Timestamps cover the rest: a backup from the same run as a crash, and a
// restore of only some files. Rolling back a whole file system or block device leaves no trace here.

#include <cstdint>
#include <expected>

#include "real/base/failure.h"
#include "real/disk/folder.h"

namespace pawl::real {

/// In the order of the evidence for a copy that lacks writes.
enum class Provenance : std::uint8_t {
  Original,     ///< also a directory without marks, which an earlier version used last
  Touched,      ///< its files have new change times or inode numbers, as after chown, chmod or a mount
  Fresh,        ///< a copy of what an offline command wrote, before any node started on it
  Copied,       ///< a copy, or a directory whose check with the other members did not finish
  Overwritten,  ///< a copy was restored into the directory that the node used
};

constexpr bool is_known_copy(Provenance provenance) { return provenance >= Provenance::Copied; }

/// Call it before the store is opened for writing.
Provenance provenance_of(const Folder& folder);
inline bool has_moved(const Folder& folder) { return provenance_of(folder) != Provenance::Original; }

/// The folder is in question until mark_place: also the next start has to ask, whatever the files show.
/// Error: kExitCannotCreate.
std::expected<void, Failure> doubt_place(const Folder& folder, Provenance provenance);

/// Fresh: by an offline command, for a node to start on.
enum class MarkedAs : std::uint8_t { Running, Stopped, Fresh };

/// The folder holds all that its node has promised: from now on it belongs here. Error: kExitCannotCreate.
std::expected<void, Failure> mark_place(const Folder& folder, MarkedAs state = MarkedAs::Running);

}  // namespace pawl::real
