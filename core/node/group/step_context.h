#pragma once
// What the components of a group share during one step. No reference to it outlives the step, so a group
// stays copyable.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/node/effects.h"
#include "core/node/group/applied_state.h"
#include "core/node/group/options.h"
#include "core/node/group/queued_waiters.h"
#include "core/node/group/waiting.h"
#include "core/raft/raft.h"

namespace pawl::node {

struct LinkWindows;
class Timekeeper;
class ValueLoader;

struct Lifecycle {
  /// The node is shutting down: it refuses new requests and gives up leadership.
  bool is_retiring = false;
  /// No majority can share this replica's state, so no response may be based on it.
  bool has_diverged = false;
};

/// A request or query that has not been admitted yet.
struct Arrival {
  Waiter waiter;
  Ask content;
  WhenNotLeader when_not_leader;
  /// If a peer forwarded it: the only term in which it may run.
  Term term{};
  /// If it is a retry: when this node first turned to a leader for it.
  Instant since = kNever;
  Instant deadline = kNever;
  ConnectionId connection = kAnyConnection;
};

struct StepContext {
  Now now;
  const Options& options;
  raft::Raft& raft;
  const AppliedState& state;
  const Timekeeper& time;
  const Lifecycle& lifecycle;
  Effects& effects;
  QueuedWaiters& queued;
  ValueLoader& loader;
  FeatureLevel level;
  /// As in Shared.
  const Calendar* node_clocks = nullptr;
  DiskAllowance disk_allowance{};
  GroupId group{};
  ReadMail* read_mail = nullptr;
  const Liveness* peers = nullptr;
  LinkWindows* windows = nullptr;

  std::vector<Arrival> arrivals{};
  /// Reads that must go through the log or to the leader, for the next step.
  std::vector<Arrival> logged_reads{};
  /// Handled after all inputs, because a peer's last responses may arrive in the same step.
  std::vector<NodeId> disconnected{};
  /// Connected nodes whose data directories the membership does not know.
  std::vector<NodeId> guests{};
  /// The number of requests refused because of a limit.
  std::uint64_t refused = 0;
  /// Keys that this step's reads have visited.
  std::uint64_t read_visits = 0;
  /// The newest read barrier of this step.
  std::optional<raft::ReadTicket> read_ticket{};
  /// The snapshot chunks to persist.
  std::optional<StateWrite> snapshot{};
  bool has_installed_snapshot = false;
  /// A member is waiting for a newer checkpoint than the disk has.
  bool needs_checkpoint = false;
  /// A response to a forwarded request said that its sender no longer leads.
  bool leader_stepped_down = false;

  std::vector<PeerMessage>& mail_to(NodeId peer) { return node::mail_to(peer, effects.send); }
  /// Whether every member understands a ReadRound.
  bool has_read_rounds() const { return read_mail != nullptr; }
  /// With one group, its own messages are as good.
  bool shares_confirmations() const { return has_read_rounds() && options.groups > 1; }
  /// On the leader.
  raft::ReadTicket begin_read();
  /// Whether the state can be read, and includes that entry.
  bool has_applied(LogIndex index) const {
    return state.index() >= index && !state.is_applying() && !raft.is_hollow();
  }
  /// Responds to a local client, or to the peer that forwarded the request. A ticket or a cold value
  /// makes it wait on.
  void respond(const Waiter& waiter, machine::Outcome&& outcome);
  void refuse(const Waiter& waiter, ErrorCode code, std::string detail);
};

}  // namespace pawl::node
