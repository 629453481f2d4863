#pragma once
// Serializable reads. They are linearizable while the group has a leader, and otherwise come from this node's
// replica.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

/// As get_range(), but honours `serializable`.
Task<Status> serve_range(Context& context, const pb::RangeRequest& request, pb::RangeResponse& response);

/// For a query on kSpace. Fails with NotLeader if this node has no replica, or has evicted a value that is
/// needed.
Task<machine::Outcome> read_replica(Backend& backend, machine::Query query);

}  // namespace pawl::real::etcd
