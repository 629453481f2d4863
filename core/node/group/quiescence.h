#pragma once
// Stops the heartbeats and timers of an idle group, and restarts them on activity (rest.h).

#include <cstdint>
#include <optional>

#include "core/node/group/leader_tracker.h"
#include "core/node/group/rest.h"
#include "core/node/group/step_context.h"
#include "core/node/liveness.h"

namespace pawl::node {

class Quiescence {
 public:
  explicit Quiescence(Instant now) : busy_until_(now) {}

  bool is_quiescent() const { return is_quiescent_; }
  /// Whether the leader adds a Rest message to its heartbeats.
  bool is_announcing() const { return announcement_.has_value(); }

  /// Counts node heartbeats in place of the group's own. Call first in a step.
  void credit_heartbeats(const Liveness& liveness, StepContext& ctx) const;
  void on_rest(const Rest& rest, NodeId from, const StepContext& ctx);
  /// Every Raft message except an acknowledgement wakes the group.
  void observe(const raft::Message& message, NodeId from, StepContext& ctx);
  void on_requests(const StepContext& ctx) { busy_until_ = ctx.now.monotonic + ctx.options.rest_after; }
  void defer_probe(Instant until) { probe_at_ = until; }
  void wake_up();
  /// Enters or leaves quiescence. `has_work`: requests are waiting or a transfer is planned.
  void update(const Liveness& liveness, const LeaderTracker& tracker, bool has_work, StepContext& ctx);

 private:
  /// A voter wakes a quiescent leader by campaigning. A non-voter has to send a message instead.
  void probe_leader(const LeaderTracker& tracker, StepContext& ctx);
  /// Whether the leader has no recent requests, a quorum is alive, and every live follower is up to date.
  bool is_idle(const Liveness& liveness, const StepContext& ctx) const;

  bool is_quiescent_ = false;
  /// On an idle leader: the heartbeat round that first announced quiescence.
  std::optional<ReadSeq> announcement_;
  /// On a quiescent follower: identifies the leader's process.
  std::uint64_t leader_process_ = 0;
  Instant busy_until_;
  Instant probe_at_;
};

}  // namespace pawl::node
