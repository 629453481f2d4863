#pragma once
// The configuration of a group.

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/machine/state_machine.h"
#include "core/node/group/disk_watch.h"
#include "core/node/pools.h"
#include "core/node/value_cache.h"
#include "core/raft/raft.h"

namespace pawl::node {

/// What an entry without content counts for.
inline constexpr std::uint64_t kEntryBytesLeast = 64;

/// The most that one ephemeral request uses: a revision for the keys that expire, a token for the previous
/// leader's holder, and one for itself. One more stays unused, so that the position of a watch is in the
/// block.
inline constexpr std::uint64_t kEphemeralBlockMin = 4;

/// Each limit holds for one group, except as `group_minimum` says.
struct Options {
  raft::Options raft;
  /// What a leader writes on its entries.
  machine::Retention retention;
  /// The same on all members.
  std::uint64_t locks_under_one_max = kLocksUnderOneMax;
  /// Requests and queries beyond them are refused as InvalidArgument.
  machine::RequestLimits request_limits;
  /// What a request would add beyond it is refused as Overloaded.
  machine::Quota quota;
  /// Requests that wait for their entry to commit, in bytes; more are refused as Overloaded. So many again
  /// may be forwarded.
  std::uint64_t waiting_bytes_max = 64U << 20U;
  /// Reads and forwarded requests that wait for an answer; more are refused as Overloaded.
  std::uint64_t waiting_count_max = 1'000'000;
  /// Requests and bytes that one entry may hold; what is over goes into further entries of the same step.
  std::uint64_t entry_requests_max = 8192;
  std::uint64_t entry_bytes_max = 1U << 20U;
  /// Changed rows leave for the disk when entries of so many bytes were applied since they last did, at least
  /// kEntryBytesLeast each; 0: after every step that applied something.
  std::uint64_t rows_bytes = 0;
  /// Or with the first step after they have waited so long.
  Duration rows_age = seconds(60);
  /// A part of the state for a member that is behind the log holds about so many.
  std::uint64_t state_part_bytes = 256U << 10U;
  /// Ids of each sender's forwarded requests that are told apart, the newest ones; at least one. What is
  /// older is taken for a repetition.
  std::uint64_t forwarded_ids_max = 65536;
  /// A forwarded request without an answer is TimedOut after this.
  Duration forward_timeout = seconds(2);
  /// Who asks something of a lock that has no news is answered after this at the latest: before it asks anew.
  Duration await_max = milliseconds(700);
  /// Tells this life of the node from its earlier ones; the host draws it at random at each start.
  std::uint64_t life = 0;
  /// The nodes that the host has stored as the cluster's. It forgets one only when its removal is committed,
  /// which the log cannot show after a restart. Empty: unknown.
  std::vector<NodeId> stored_nodes{};
  /// With raft.may_be_old: the data directory is known to be a copy, so it is no witness for other copies.
  bool is_copy = false;
  DiskLimits disk;
  /// After so many entries the members compare the digests of their states; 0: never.
  std::uint64_t digest_every = 1024;
  /// Of the cluster, the same on all members for ever; 1 to kGroupsMax.
  std::uint64_t groups = 1;
  /// On so many nodes each of them but the first lives, until an operator says otherwise; the same on all.
  std::uint64_t replicas = 3;
  /// A cluster bootstrapped with at least this many members starts with this many replicas instead; 0: none.
  /// Nodes may differ in it: the placement table that group 0 logs first decides.
  std::uint64_t large_cluster_replicas = 0;
  /// This node's zone (core/node/zones.h); empty: none.
  std::string zone{};
  /// A group other than the first rests when nobody has asked anything of it for so long.
  Duration rest_after = seconds(1);
  /// Groups that take a step at once because of a timer or of news for many; the others do in the next steps.
  std::uint64_t groups_per_step = 128;
  /// Elections that a node begins unasked and that are under way at once; the others wait for their turn.
  std::uint64_t elections_max = 128;
  /// A range whose keys and values are longer than this is split.
  std::uint64_t range_bytes = 64U << 20U;
  /// The most keys that one transaction of a move transfers.
  std::uint32_t range_page_keys = 2000;
  /// Groups that one listing asks at a time.
  std::uint64_t listing_width = 16;
  /// A group other than the first is handed to a node that alone brings it so many requests in three election
  /// timeouts, and stays there for `follow_for` (workload.h); 0: never.
  std::uint64_t follow_requests = 0;
  Duration follow_for = seconds(60);
  /// See Liveness::is_on_probation(). With the default election timeout, the longest one is five minutes.
  std::uint32_t probation_doublings_max = 8;
  /// If set, the groups of a node share the limits that limits_in() returns, and each gets at least this
  /// much.
  std::optional<Resources> group_minimum{};
  /// While a lease runs, the leader logs the cluster time at least this often. A restarted node continues
  /// from the last logged time, so this bounds how much a restart extends a lease. Zero: never.
  Duration lease_checkpoint_interval{};
  /// The memory of a leader's ephemeral keys and locks; writes beyond it are refused as QuotaExceeded.
  std::uint64_t ephemeral_bytes_max = 128U << 20U;
  /// For their history, in addition. None: an eighth of that.
  std::optional<std::uint64_t> ephemeral_history_bytes_max{};
  /// For changes that have just left the history (core/machine/store/recent_history.h).
  std::uint64_t recent_history_bytes_max = 64U << 20U;
  /// Revisions and tokens of ephemeral data that one log entry reserves; at least kEphemeralBlockMin.
  std::uint64_t ephemeral_block = 1'000'000;
  /// Keys that one request may visit. The reads of one step, and the requests of one entry, share as many.
  std::uint64_t visits_max = kVisitsMax;
  /// For the simulator's model, which cannot find ephemeral requests in the log.
  bool traces_ephemeral_keys = false;
  /// Memory for the large values of all groups. Nodes may differ in it.
  std::uint64_t cache_bytes = kUnlimitedCache;

  bool evicts() const { return cache_bytes != kUnlimitedCache; }
};

Resources limits_in(const Options& options);

/// Stores `limits` in the fields that limits_in() reads.
void set_limits_in(Options& options, const Resources& limits);

}  // namespace pawl::node
