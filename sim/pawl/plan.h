#pragma once
// What a run of pawl is, beside what every run is: the nodes' options, and clients with their scripts.

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/node/group/group.h"
#include "core/node/zones.h"
#include "sim/pawl/beginning.h"
#include "sim/scenario/plan.h"

namespace pawl::sim {

class PawlSession;

/// A script that a client runs; sim/pawl/client/scripts.cc tells each as a story.
enum class Script : std::uint8_t {
  Next,              ///< next and reserve with idempotency keys
  Raw,               ///< next without keys
  Reader,            ///< reads, and lists
  Lifecycle,         ///< create, use, delete
  Bounded,           ///< a sequence with an end, up to exhaustion and beyond
  Cycling,           ///< a sequence that begins again
  LateRetry,         ///< old keys again: the identical answer, or expired
  Misuse,            ///< requests that must be refused
  Lister,            ///< names come and go, and listings are walked through page by page
  FreeKeys,          ///< keys without a time inside, until there is no room for them
  OddKeys,           ///< keys whose time lies ahead or far behind, or that are no UUIDv7 at all
  Malformed,         ///< what core/client would not send, and what is just within the limits
  Flood,             ///< next, at its own pace: whether or not earlier ones were answered
  Transactions,      ///< several changes as one, and sequences that get other parameters
  Locks,             ///< locks taken, held too long, renewed, given back and left behind
  Hoarder,           ///< many locks at once
  Keeper,            ///< renews and force-releases locks that others took
  Renewer,           ///< renews around the expiry and during elections
  Pipeline,          ///< a series of requests to one node, without waiting for the responses
  KeyWriter,         ///< single writes to keys and sequences
  KeyReader,         ///< gets and scans, current and historical
  KeyTransactions,   ///< transactions on keys and sequences of any groups
  Optimistic,        ///< reads, then commits if nothing that it read has changed
  Sessions,          ///< holds the locks that the other store clients use as guards and sessions
  Watcher,           ///< watches keys, and resumes on other nodes
  Contender,         ///< interactive transactions and scripts on the same few keys
  Hog,               ///< abandons retries, writes the contenders' keys, and sends requests with many ranges
  Bystander,         ///< uses only its own partition keys and space, and renews a lock
  Ephemeral = 220,   ///< reads, writes and transactions on ephemeral keys
  EphemeralLocks,    ///< in-memory locks
  EphemeralWatcher,  ///< watches ephemeral keys
  Streams = 230,     ///< appends, reads and consumer transactions
  SequentialKeys,    ///< sequential keys, alone and in transactions
  Ranges = 240,      ///< splits, merges and moves ranges
  BulkKeys = 250,    ///< as many keys as it takes to reach a limit
  Edges,             ///< requests on both sides of a boundary
  Rival,             ///< requests that conflict with a prepared transaction
  Restores = 80,     ///< takes backups, and restores them later
  Recovers,          ///< recovers from some of the nodes' disks
  Archives,          ///< follows the cluster as an archiver, and restores its moments
  LargeValues,       ///< stores large values in bursts
  Coordination,      ///< takes numbers and renews a lock at the leader, beside those values
};

constexpr bool is_store_script(Script script) { return script >= Script::KeyWriter; }

/// Whether no reader of a history can judge it, but only the model, which knows the log: keys are used again
/// that the cluster may have forgotten without knowing their age; or one call changes several names.
constexpr bool is_for_the_model(Script script) {
  return script == Script::FreeKeys || script == Script::OddKeys || script == Script::Transactions;
}

/// The name of a group's sequence.
std::string sequence_name(std::uint32_t group, std::uint64_t number);

/// One name of each group of the cluster, for who asks after the faults.
std::vector<std::string> probe_names(std::uint64_t groups);

struct ClientPlan : ClientPlanBase {
  Script script = Script::Next;
  std::uint32_t sequences = 1;
  std::uint64_t forward_ppm = 300'000;
  Range late_ms{500, 5'000};
  Range wall_off_ms{-20, 20};
  /// None of its keys may be refused for its time.
  bool is_never_too_old = false;
  /// Calls during which the client dies, to come back as another that knows nothing of them.
  std::uint64_t death_ppm = 0;
  /// If set, it runs in place of the script: for clients outside sim/, which the store's oracle checks too.
  void (*body)(PawlSession&) = nullptr;
};

/// As Expect of scenario.proto says them; 0: not judged.
struct ServiceLevels {
  std::int64_t first_ack_timeouts = 0;
  std::int64_t quickest_ack_percent = 0;
  std::int64_t hand_over_percent = 0;
  std::int64_t quiet_p99_percent = 0;
  std::int64_t longest_silence_timeouts = 0;
  std::int64_t reads_p99_percent = 0;
  std::int64_t lock_turn_percent = 0;
  std::int64_t lock_news_percent = 0;
  std::int64_t bad_disk_percent = 0;
  Duration store_response{};
  Duration bystander_response{};
  /// After the warm-up no node campaigns or steps down.
  bool keeps_leaders = false;
  bool spares_failing_nodes = false;
  std::uint64_t entries_per_100 = 0;
  std::uint64_t messages_per_100 = 0;
  std::uint64_t peer_bytes_per_100 = 0;
};

struct Plan : RunPlan {
  /// `self` and `life` are set for each host and life.
  node::Options options;
  /// Some of its clients run the store scripts.
  bool uses_store() const { return std::ranges::any_of(clients, is_store_script, &ClientPlan::script); }
  bool has_clients(Script script) const {
    return std::ranges::any_of(clients,
                               [&](const ClientPlan& it) { return it.script == script && it.count > 0; });
  }
  /// Everything that nodes say and write goes through its bytes, as in a real host, which remembers so many
  /// bytes of entries.
  bool goes_through_bytes = false;
  /// Without it the logs of several groups are kept as values.
  bool shares_journal = false;
  bool has_logs_of_bytes() const { return goes_through_bytes && (options.groups == 1 || shares_journal); }
  /// Messages between nodes may be lost, but are never reordered or repeated.
  bool has_ordered_links = false;
  /// See give_ill_timed_orders().
  std::uint64_t ill_timed_orders_ppm = 0;
  /// 0: nodes have no disk quota.
  std::uint64_t disk_quota_bytes = 0;
  /// Of the steps that visit keys: those that take time for it.
  std::uint64_t slow_step_ppm = 0;
  /// The longest such step, and all of one process together.
  Duration slow_step_max = milliseconds(1500);
  Duration slow_time_max = seconds(3);
  std::uint64_t cached_bytes_max = 1U << 20U;
  std::uint64_t frame_bytes_max = kFrameBytesMax;
  /// Only where logs are bytes: so many further groups rest in the journal of each first folder.
  std::uint64_t idle_groups = 0;
  /// Operators' orders for more are refused.
  std::uint64_t nodes_max = kNodesMax;
  /// One of so many steps of a leader has an operator's order; 0: none.
  std::uint64_t steps_per_change = 0;
  /// Groups live on some of the nodes, and such orders move them.
  bool places_groups = false;
  /// Such orders say who is to lead.
  bool sets_priorities = false;
  /// Of every node, or empty if the run has no zones.
  node::Zones zones;
  /// Voters are made learners, too. Not where folders are lost: the last two could not bear it.
  bool demotes = true;
  /// So many it leaves their votes.
  std::uint64_t voters_min = 1;
  /// Of what node 1 says so many messages in a million say one thing that is not so.
  std::uint64_t lies_ppm = 0;
  /// Of the parts of states that are read.
  std::uint64_t lost_view_ppm = 0;
  std::vector<ClientPlan> clients;
  Beginning beginning;
  ServiceLevels service;
  /// Most requests of the store scripts go to a ranged space.
  bool uses_ranges = false;
  bool has_bystanders = false;
  /// The cluster begins at the oldest feature level, and an operator raises it during the run.
  bool upgrades = false;
  bool draws_boundaries = false;
  /// Oracles try out copies of groups, rows and memberships (audit/node_audit.h).
  bool forks = false;
};

}  // namespace pawl::sim
