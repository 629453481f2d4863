#pragma once
// Drains requests before a planned leadership transfer (parting.h), and tells admission to hold new requests
// during any transfer.

#include <optional>

#include "core/node/group/parting.h"
#include "core/node/group/pending_requests.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class LeadershipTransfer {
 public:
  /// Starts a planned transfer if possible. kNobody selects the most up-to-date follower.
  void begin(NodeId successor, const Liveness* liveness, StepContext& ctx);
  void on_hold(HoldOn message, NodeId from, StepContext& ctx);
  /// Detects a transfer that another node started.
  void observe(const raft::Message& message, const StepContext& ctx);
  /// Holds requests for the duration of an election.
  void expect_new_leader(const StepContext& ctx);
  /// Advances a planned transfer. Call before admission.
  void advance(const PendingRequests& pending, StepContext& ctx);

  bool is_planned() const { return plan_.has_value(); }
  bool holds_requests(const raft::Status& status, const StepContext& ctx) const;
  Instant hold_until() const { return hold_until_; }
  Instant wake_at(const PendingRequests& pending, Instant now) const;

 private:
  /// Holds requests for the duration of the drain and the election.
  void hold(const StepContext& ctx);

  std::optional<Parting> plan_;
  Instant hold_until_;
  /// In this term, requests are held although the leader is still known.
  std::optional<Term> hold_term_;
};

}  // namespace pawl::node
