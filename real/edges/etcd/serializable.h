#pragma once
// Serializable reads and the start of watches. They are linearizable while the group has a leader, and
// otherwise come from this node's replica.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

/// As get_range(), but honours `serializable`.
Task<Status> serve_range(Context& context, const pb::RangeRequest& request, pb::RangeResponse& response);

/// The space's revision for a request on a watch stream. `is_stale` if only this node's replica could tell.
Task<Status> read_space_for_watch(Context& context, store::SpaceReply& space, bool& is_stale);

}  // namespace pawl::real::etcd
