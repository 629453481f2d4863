#pragma once
// Whether this node's replicas hold their groups' data, so that the cluster can rely on them.

#include "core/node/node.h"
#include "real/base/log.h"
#include "real/host/meter.h"

namespace pawl::real {

/// Whether the replica lacks entries that its leader has committed, or its promotion to voter is incomplete.
/// False while no leader is known.
bool is_catching_up(const raft::Raft& raft);

/// Tracks the catch-up after a start, and logs changes of readiness. Later lag does not make a node unready:
/// it still forwards requests, and moving replicas would otherwise take every node out of a load balancer.
class Readiness {
 public:
  void update(const node::Node& node, Meter& meter, Instant now, const Log& log);

 private:
  /// Every group before this one has caught up since the start.
  GroupId next_;
  bool was_ready_ = false;
};

}  // namespace pawl::real
