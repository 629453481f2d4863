#pragma once
// Forwards requests to the leader and accepts those of followers (forwarding.h). If the leader does not
// respond, the local log shows whether a request took effect or can be retried.

#include <vector>

#include "core/node/group/forwarding.h"
#include "core/node/group/leader_tracker.h"
#include "core/node/group/local_reads.h"
#include "core/node/group/query_responder.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class Forwarder {
 public:
  explicit Forwarder(const Options& options)
      : outgoing_(options.life, options.forward_timeout), incoming_(options.forwarded_ids_max) {}

  /// On a node that does not lead: forwards the request or refuses it.
  void forward(Arrival& arrival, const raft::Status& status, const Backlog& backlog, StepContext& ctx);
  /// Adds a peer's request to the step's arrivals, unless it is stale or a duplicate.
  void on_request(ForwardedRequest& request, NodeId from, const LeaderTracker& leader, StepContext& ctx);
  void on_response(ForwardedOutcome& response, QueryResponder& queries, const Leases& leases,
                   StepContext& ctx);
  /// Answers this node's requests in an applied entry, unless the leader already has.
  void on_applied(const Command& command, std::vector<machine::Outcome>& outcomes, QueryResponder& queries,
                  const Leases& leases, StepContext& ctx);
  void on_snapshot_installed() { outgoing_.note_skipped_entries(); }
  /// Shortens the timeouts of requests sent to earlier leaders.
  void on_new_leader(const StepContext& ctx);
  /// Shortens the timeouts of requests whose leader disconnected or stepped down in this step.
  void shorten_timeouts(const StepContext& ctx);
  /// Returns the requests sent before `term` that can be retried, and fails the others. An entry of `term`
  /// must have been applied.
  std::vector<Arrival> take_retries(Term term, StepContext& ctx);
  void fail_expired(StepContext& ctx);

  /// Whether a request sent to an earlier leader may need a retry, which nothing may overtake.
  bool may_retry(const raft::Status& status, const StepContext& ctx) const;
  const ForwardedOut& outgoing() const { return outgoing_; }
  const ForwardedIn& incoming() const { return incoming_; }

 private:
  /// The time for an election and the winner's first entry; zero on a node without a log.
  static Duration log_timeout(const StepContext& ctx);
  static void fail(const ForwardedOut::Unanswered& forwarded, StepContext& ctx);

  ForwardedOut outgoing_;
  ForwardedIn incoming_;
};

}  // namespace pawl::node
