#pragma once
// Answers queries, and parks long polls until their result changes or they time out (awaiting.h).

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/node/group/awaiting.h"
#include "core/node/group/blocked_reads.h"
#include "core/node/group/leases.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

/// Whether the arrival, a valid machine::Request, only reads and needs no entry.
bool is_unlogged(const Arrival& arrival);
/// Of such a request.
WaitingQuery query_for(const Waiter& waiter, machine::Request request);

class QueryResponder {
 public:
  /// On the leader: answers or parks a query whose read barrier is confirmed.
  void answer(WaitingQuery query, const Leases& leases, StepContext& ctx);
  enum class Local : std::uint8_t { Taken, NeedsAnotherStep, NeedsLeader };
  /// On a replica that has applied the read's index: answers or parks it as of `time`. Unless it is Taken,
  /// the read is left as it was.
  Local answer_locally(Arrival& read, ClusterTime time, StepContext& ctx);
  /// On the leader: a query may be parked at a follower from now on.
  void expect_parked_elsewhere(Instant now, const Options& options) {
    parked_elsewhere_until_ = now + options.await_max * 2;
  }
  /// On a follower: passes the leader's response to the client, or parks a long poll that has no change yet.
  void relay(const ForwardedOut::Unanswered& request, ForwardedOutcome& response, const Leases& leases,
             StepContext& ctx);
  /// Answers the parked queries that applied changes affect, and those that have timed out.
  void answer_due(AppliedState& state, const Leases& leases, StepContext& ctx);
  /// Within an entry: evaluates the reads whose holds have just ended, before another hold can take the keys.
  bool waits_for_holds() const { return blocked_.waits_for_holds(); }
  void evaluate_released(const Leases& leases, StepContext& ctx);
  /// After the step's entries: sends those responses, and continues the other blocked reads.
  void continue_blocked(const Leases& leases, StepContext& ctx);
  /// Answers every parked query.
  void answer_all(const Leases& leases, StepContext& ctx);

  /// Clients are waiting at followers for the latest commit, so it must not wait for a heartbeat.
  void request_commit_broadcast() { must_broadcast_ = true; }
  void broadcast_commit_if_requested(StepContext& ctx);

  Instant wake_at(Instant now) const;
  std::uint64_t count() const { return parked_.count() + blocked_.count() + evaluated_.size(); }

 private:
  /// None if the read goes on waiting, or goes through the log.
  std::optional<machine::Outcome> evaluate(BlockedReads::Read& read, const Leases& leases, StepContext& ctx);
  void respond(WaitingQuery query, machine::Outcome outcome, StepContext& ctx);
  /// Unless too many wait already.
  void park_on_follower(machine::LockNews news, Awaiting::Kept kept, StepContext& ctx);
  void run(BlockedReads::Read read, const Leases& leases, StepContext& ctx);
  /// Any state committed since a query arrived gives a linearizable response.
  static void answer_parked(std::vector<Awaiting::Kept> kept, const Leases& leases, StepContext& ctx);

  Awaiting parked_;
  BlockedReads blocked_;
  /// Evaluated within an entry. They are sent once the entry is known not to have diverged.
  std::vector<std::pair<WaitingQuery, machine::Outcome>> evaluated_;
  /// Until then a query may be parked at a follower.
  Instant parked_elsewhere_until_;
  std::uint64_t last_read_number_ = ReadStamp::kUnordered;
  bool must_broadcast_ = false;
};

}  // namespace pawl::node
