#pragma once
// The seam between a node and its edges (gRPC, RESP): an edge turns bytes of its protocol into asks, and
// answers into bytes. Every function here may be called from any thread; what is submitted between two turns
// of the loop enters the node as one batch. Callbacks run on the loop's thread and must not block it.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/identity/succession.h"
#include "core/machine/operation.h"
#include "core/node/effects.h"
#include "core/node/group/group.h"
#include "core/node/zones.h"
#include "real/host/caller.h"
#include "real/host/orders.h"

namespace pawl::real {

/// Where clients find a node, as "host:port". Empty: the node does not serve that protocol, or has not said
/// yet.
struct ClientAddresses {
  std::string grpc;
  std::string resp;
  bool operator==(const ClientAddresses&) const = default;
};

struct Answered {
  machine::Outcome outcome;
  /// With NotLeader: who leads, as far as this node knows; kNobody if it does not know.
  NodeId leader;
  /// Of that leader.
  ClientAddresses leader_addresses;
  /// Of the cluster; that node leads the one that was asked.
  std::uint64_t groups = 1;
  /// Access control refused the request, on any thread, before it reached the node.
  bool is_denial = false;
};

/// With more groups than this, metrics, INFO and the log give only totals.
inline constexpr std::uint64_t kItemizedGroupsMax = 64;

/// As one node knows it.
struct GroupStatus {
  NodeId leader;
  Term term;
  LogIndex applied;
  std::uint64_t sequences = 0;
  std::uint64_t voters = 0;
  Digest digest;
  bool rests = false;
  /// Those that vote in it for certain, and those that are to; ascending.
  std::vector<NodeId> nodes{};
  std::vector<NodeId> wanted_nodes{};
  /// As node::Status::is_hollow.
  bool is_elsewhere = false;
  /// See readiness.h.
  bool is_catching_up = false;
  /// This node leads the group, and a replica is disconnected, far behind or not a voter yet.
  bool is_under_replicated = false;
  FeatureLevel level = kOldestLevel;
  /// Keys of the default space, and keys and sequences with a time to live in any space.
  std::uint64_t default_keys = 0;
  std::uint64_t expiring_keys = 0;
};

struct MemberStatus {
  NodeId id;
  std::string peer_address;
  ClientAddresses client_addresses;
  /// Whether this node has a connection over which it can send to the member. True of the node itself.
  bool is_connected = false;
  Standing standing = Standing::Voter;
  /// The last entry that it has for certain; 0 unless the node that is asked leads.
  LogIndex match{};
  std::uint64_t priority = 0;
  /// Committed entries that it has not acknowledged, in the groups that this node leads.
  std::uint64_t lag = 0;
  /// How far its clock is ahead of the voters' median, if this node knows.
  std::optional<Duration> clock_offset{};
  /// As the placement table has it.
  std::string zone{};
};

/// A peer whose messages this node keeps rejecting as invalid.
struct RejectedPeer {
  NodeId id;
  std::uint64_t count = 0;
  /// Of the latest rejection.
  std::string reason;
};

/// How much of a limit is used.
struct Fill {
  std::string_view name;
  std::uint64_t used = 0;
  std::uint64_t max = 0;
};

/// What tells a node from every other one that goes by its number.
struct Lineage {
  /// Of its cluster (cluster_name); empty until that has begun.
  std::string cluster;
  /// The random numbers of its folder and of its process.
  std::uint64_t incarnation = 0;
  std::uint64_t life = 0;
  /// What it waits for before it is a member, for people; empty: it is one.
  std::string waiting;
  /// As Acquaintances::awaits_init, or node::Node::awaits_operator.
  bool awaits_init = false;
  FeatureLevel directory_level = kOldestLevel;
  identity::Succession succession{};
  /// What a backup passes on.
  identity::Ancestry ancestry{};
};

struct NodeStatus {
  ClusterId cluster;
  NodeId self;
  /// Of group 0; what is counted (who waits, sequences, keys), of all.
  node::Status node;
  /// All members in ascending order of their ids, this node among them.
  std::vector<MemberStatus> members;
  /// Nodes that ask this one to be taken in.
  std::vector<MemberStatus> guests{};
  /// A change of members is not committed yet.
  bool is_changing = false;
  /// As Meter::write_time.
  Duration write_time{};
  Lineage lineage{};
  std::vector<Fill> fills{};
  /// Connections of other nodes that were ended for what they said.
  std::uint64_t peers_refused = 0;
  /// By their numbers.
  std::vector<GroupStatus> groups{};
  std::uint64_t replicas = 0;
  /// The lowest committed level of any group.
  FeatureLevel level = kOldestLevel;
  bool is_ready = false;
  std::uint64_t cache_bytes = 0;
  /// As in node::ClockReport.
  Duration timestamps_ahead{};
  WallTime voters_clock{};
  /// The latest time up to which a restore has expired the UUIDv7 keys of a group; 0 if there is none.
  WallTime keys_expired_to{};
  /// Those in force after a restore, as `pawl resume` names them. Static.
  std::vector<std::string_view> suspensions{};
  /// In seconds since 1970; 0 if this node was never told of a backup.
  std::int64_t last_backup_time = 0;
  /// It is 0 if no archiver follows the cluster.
  std::int64_t archive_lag_seconds = 0;
  std::uint64_t cache_room_bytes = 0;
  std::vector<RejectedPeer> rejected_peers{};
  /// This node's --zone.
  std::string zone{};
  std::vector<node::ZoneReport> zones{};
  bool is_insecure = false;
  /// The requests that access control has refused since the node started.
  std::uint64_t refused_logins = 0;
  std::uint64_t denied_requests = 0;
};

inline std::uint64_t count_groups(const NodeStatus& status, bool GroupStatus::* property) {
  return static_cast<std::uint64_t>(std::ranges::count_if(status.groups, property));
}

inline std::uint64_t count_led(const NodeStatus& status) {
  return static_cast<std::uint64_t>(std::ranges::count(status.groups, status.self, &GroupStatus::leader));
}

/// What became of an order.
struct Ordered {
  /// None: what was ordered begins, and the status shows when it is done.
  std::optional<Error> refusal;
  /// As with Answered.
  NodeId leader;
  ClientAddresses leader_addresses;
};

class Activity;

class Edge {
 public:
  virtual ~Edge() = default;

  /// Brings `content` before the node; `done` is called exactly once, also when the node goes away first
  /// (then with LeadershipLost or ShuttingDown, by what may have happened). `deadline`: as in
  /// node::FromClient.
  virtual void submit(node::Ask content, node::WhenNotLeader when_not_leader, Instant deadline,
                      CallerPtr caller, std::function<void(Answered)> done) = 0;

  virtual Activity& activity() = 0;

  /// As identity::Acquaintances::mark.
  virtual std::string mark() const { return {}; }
  /// The highest level in the log of group 0, which has it first.
  virtual FeatureLevel feature_level() const { return kSupportedLevel; }

  /// Calls `done` with how the node stands between two of its steps; exactly once.
  virtual void status(std::function<void(NodeStatus)> done) = 0;

  /// Brings what an operator wants before the node; `done` is called exactly once.
  virtual void order(Order order, std::function<void(Ordered)> done) = 0;
};

}  // namespace pawl::real
