#pragma once
// Moves keys, spaces, ranges and streams to other groups.

#include "core/recovery/group_mapping.h"

namespace pawl::recovery {

/// Appends the store's rows to each target, in the order of their keys. A named space moves whole, with its
/// revisions and its history. The other spaces have keys in many groups, and lose their history. The sources
/// have no holds, and agree on all ranges.
void move_store(const GroupMapping& mapping);

}  // namespace pawl::recovery
