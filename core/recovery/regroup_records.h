#pragma once
// Moves idempotency records to other groups.

#include "core/recovery/group_mapping.h"

namespace pawl::recovery {

/// A record holds only a hash of its partition key. If the sources have other data under that key, the record
/// goes to the key's group; otherwise it goes to every group that may be the one. Each target's only row must
/// be its head.
void move_records(const GroupMapping& mapping);

}  // namespace pawl::recovery
