#pragma once
// A node whose state was not that of the others has rows that no checksum objects to. Started again by
// whoever watches over it, it would serve from them until the next comparison; so its folder remembers.

#include <expected>

#include "core/base/ids.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"

namespace pawl::real {

/// The states differed after entry `index`. Returns why the node ends: kExitDisk.
Failure mark_outvoted(const Folder& folder, LogIndex index);

/// Error kExitDisk, if it was.
std::expected<void, Failure> refuse_if_outvoted(const Folder& folder);

}  // namespace pawl::real
