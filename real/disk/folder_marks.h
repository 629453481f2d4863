#pragma once
// Whether a data folder is where its node left it. The system gives each file a number and a time of birth
// that no copy has; the file DIR/marks remembers those of the lock, of the log's segments, and its own. So a
// folder that was put back from a backup, or came from another machine, is known for one that may be old.
// What copies whole disks, or writes into the files that are there, leaves no trace here.

#include <expected>

#include "real/base/failure.h"
#include "real/disk/folder.h"

namespace pawl::real {

/// The folder is in question until mark_place: also the next start has to ask, whatever the files show.
/// Error: kExitCannotCreate.
std::expected<void, Failure> doubt_place(const Folder& folder);

/// False as well of a folder without marks: an earlier version used it last.
bool has_moved(const Folder& folder);

/// The folder holds all that its node has promised: from now on it belongs here. Error: kExitCannotCreate.
std::expected<void, Failure> mark_place(const Folder& folder);

}  // namespace pawl::real
