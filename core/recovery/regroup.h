#pragma once
// Changes the group count of a cluster that a restore or recovery has built.

#include <cstdint>

#include "core/recovery/rebuild.h"

namespace pawl::recovery {

/// Replaces `recovered.states` with `count` groups, and moves everything with its partition key. The other
/// fields of `recovered` keep describing the old groups. `count` is 1 to kGroupsMax. After an error,
/// `recovered` is of no further use.
Result<> regroup(Recovered& recovered, std::uint64_t count);

}  // namespace pawl::recovery
