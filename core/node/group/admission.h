#pragma once
// Decides whether a request is proposed, read locally, forwarded, refused, or held until there is a new
// leader.

#include <cstdint>
#include <vector>

#include "core/node/group/backlog.h"
#include "core/node/group/ephemeral_keys.h"
#include "core/node/group/forwarder.h"
#include "core/node/group/large_writes.h"
#include "core/node/group/leader_tracker.h"
#include "core/node/group/leadership_transfer.h"
#include "core/node/group/leases.h"
#include "core/node/group/local_reads.h"
#include "core/node/group/pending_requests.h"
#include "core/node/group/query_responder.h"
#include "core/node/group/step_context.h"
#include "core/node/group/turns.h"

namespace pawl::node {

class Admission {
 public:
  struct Dependencies {
    PendingRequests& pending;
    Leases& leases;
    Forwarder& forwarder;
    LocalReads& local_reads;
    const LeaderTracker& leader;
    const LeadershipTransfer& transfer;
    const DiskWatch& disk;
    Backlog backlog;
  };

  /// Adds a local client's request to the step's arrivals.
  static void receive(FromClient& input, StepContext& ctx);
  /// Handles the held requests, then the step's arrivals.
  void admit(const Dependencies& deps, StepContext& ctx);
  /// Queues retries ahead of all later requests.
  void requeue(std::vector<Arrival> retries);

  /// Gives the links' room to other writes once requests have been answered.
  void note_answered(const Backlog& backlog, StepContext& ctx) { large_writes_.note_answered(backlog, ctx); }
  /// When held requests or retries need another step.
  Instant wake_at(const Dependencies& deps, const StepContext& ctx) const;
  std::uint64_t held_count() const { return held_.size() + turns_.count() + large_writes_.count(); }
  std::uint64_t held_bytes() const { return held_bytes_ + turns_.bytes() + large_writes_.bytes(); }

 private:
  static bool must_hold(const raft::Status& status, const Dependencies& deps, const StepContext& ctx);
  /// Whether the limits leave room for the step's arrivals to wait for turns, and as much for all others.
  static bool has_room_to_delay(const Dependencies& deps, const StepContext& ctx);
  Instant wake_for_held(const Dependencies& deps, const StepContext& ctx) const;
  /// Moves the held requests to the front of the step's arrivals.
  void take_held(StepContext& ctx);
  /// A leader still answers queries unless it is draining. Clients that try other nodes themselves are held
  /// only during a transfer.
  void hold(const raft::Status& status, const Dependencies& deps, StepContext& ctx);

  LargeWrites large_writes_;
  Turns turns_;
  /// The term in which turns_ was last used.
  Term turns_term_;
  std::vector<Arrival> held_;
  std::uint64_t held_bytes_ = 0;
};

}  // namespace pawl::node
