#pragma once
// The range operations of store.proto. Except for measuring, they run in the space's home group.

#include "core/machine/store/writer.h"

namespace pawl::store {

Result<ListRangesReply> execute(const Reader& reader, const ListRangesRequest& list);
Result<RangeChangeReply> execute(Writer& writer, const SplitRangeRequest& split);
Result<RangeChangeReply> execute(Writer& writer, const MergeRangesRequest& merge);
/// Only records the destination. The home group's leader then moves the keys.
Result<RangeChangeReply> execute(Writer& writer, const MoveRangeRequest& move);

}  // namespace pawl::store
