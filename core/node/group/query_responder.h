#pragma once
// Answers queries, and parks long polls until their result changes or they time out (awaiting.h).

#include <cstdint>
#include <vector>

#include "core/node/group/awaiting.h"
#include "core/node/group/leases.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class QueryResponder {
 public:
  /// On the leader: answers or parks a query whose read barrier is confirmed.
  void answer(WaitingQuery query, const Leases& leases, StepContext& ctx);
  /// On a follower: passes the leader's response to the client, or parks a long poll that has no change yet.
  void relay(const ForwardedOut::Unanswered& request, ForwardedOutcome& response, const Leases& leases,
             StepContext& ctx);
  /// Answers the parked queries that applied changes affect, and those that have timed out.
  void answer_due(AppliedState& state, const Leases& leases, StepContext& ctx);
  /// Answers every parked query.
  void answer_all(const Leases& leases, StepContext& ctx);

  /// Clients are waiting at followers for the latest commit, so it must not wait for a heartbeat.
  void request_commit_broadcast() { must_broadcast_ = true; }
  void broadcast_commit_if_requested(StepContext& ctx);

  Instant wake_at(Instant now) const;
  std::uint64_t count() const { return parked_.count(); }

 private:
  /// Any state committed since a query arrived gives a linearizable response.
  static void answer_parked(std::vector<Awaiting::Kept> kept, const Leases& leases, StepContext& ctx);

  Awaiting parked_;
  /// Until then a query may be parked at a follower.
  Instant parked_elsewhere_until_;
  bool must_broadcast_ = false;
};

}  // namespace pawl::node
