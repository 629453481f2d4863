#include "sim/pawl/oracle/rules.h"

#include <array>

namespace pawl::sim {

std::span<const OracleRule> rules_of_pawl() {
  using namespace oracle;
  static constexpr std::array<OracleRule, 42> kRules{{
      {kInvariant,
       "A node's Raft invariants hold after every step, and the node applies each committed entry once."},
      {kOneLeader,
       "A term has at most one leader, which does not lead it again after a restart (Raft thesis 3.4)."},
      {kLeaderKept,
       "A leader in contact with a quorum stays leader, and a follower in contact with a leader votes for no "
       "other node (Raft thesis 4.2.3, 6.2)."},
      {kLogMatching,
       "Logs that share an index and term are identical up to that entry (Raft thesis 3.5). Logs have no "
       "gaps, their terms never decrease, and their hybrid timestamps increase."},
      {kCommitted,
       "A committed entry keeps its index and term, and every later leader has it (Raft thesis 3.6.3)."},
      {kCommitDurable, "A committed entry is durable on a majority of the voters."},
      {kDigest, "Nodes with the same applied index have the same state."},
      {kPromiseEarly,
       "A node sends a vote or an acknowledgement, or counts an entry as durable, only after writing it to "
       "disk."},
      {kPromiseKept, "A vote or an acknowledgement that a node sent still holds after a restart."},
      {kHistory,
       "The client history is linearizable: no number is repeated or skipped, and an idempotency key has one "
       "effect and one response."},
      {kRefused,
       "A refusal has its cause, a request that was definitely refused never takes effect, and nothing takes "
       "effect without a request."},
      {kOneHolder,
       "A lock has no more holders than allowed, never expires before the promised time, and is granted in "
       "order of arrival. Fencing tokens and incarnations increase within a partition key."},
      {kLeaseGrace,
       "After an outage, each holder has its lease or the length of the outage, whichever is shorter, to "
       "renew. "
       "Nothing but outages and slow work extends a lease."},
      {kLeaseBound,
       "A holder has time to renew after a slow step. A lease that nobody renews ends at most three leases "
       "and "
       "four slow steps late, however busy the leader is and however slow the disks. Many leases that end "
       "together cost no more commits than one."},
      {kGuidance, "A node that knows the leader names it, and forwards requests to it when asked to."},
      {kBounds, "A node's stored and in-flight data stay within the configured limits."},
      {kService,
       "Clients are served within the scenario's latency limits, both without faults and after a single "
       "fault."},
      {kAlarm, "No node reports data loss, divergence or a full disk that did not occur."},
      {kReports,
       "A node reports a hung or full disk, what it has applied, and its totals, and confirms only its own "
       "term."},
      {kTimers, "A group has no response to give, entry to log or key to expire before its timer fires."},
      {kDifferences,
       "Every field of a row or request changes its hash, and a replica stops serving once no majority can "
       "share its digest."},
      {kWatches,
       "A watch gets one batch at a time and regular progress, ends only for a cause, and leaves nothing "
       "behind."},
      {kRouting,
       "A request is served by the group of its partition key, and a lock is refused if its session has "
       "another one. A listing merges the names of all groups in order."},
      {kRest,
       "An idle group quiesces. It wakes for its timers, and when it loses contact with its leader or "
       "quorum."},
      {kSteward,
       "Every group ends up on the right number of group 0's members, and group 0 removes a voter last. "
       "Replicas and leaders are spread evenly."},
      {kProbation,
       "A node that keeps failing must stay well for twice as long each time before it is handed a group."},
      {kPrecedence,
       "In an idle cluster, each group ends up led by one of its voters with the highest priority."},
      {kZones,
       "Each group's voters keep a majority without any one zone, wherever the members allow it. That also "
       "holds at every step of a change."},
      {kSafeUpgrade,
       "A feature level is logged only after every member has confirmed it, never reaches an old version, "
       "and never decreases."},
      {kOneCluster,
       "One member list bootstraps at most one cluster, even if a data directory is lost, and only on an "
       "order that names its administrator."},
      {kMemberStays,
       "A node with its own data directory and a correct command line is neither refused nor removed."},
      {kMembership,
       "A leader makes one membership change at a time, by joint consensus, after committing in its own "
       "term, and only if it can reach a majority of the new voters (Raft thesis 4.1 to 4.3)."},
      {kBulkYields,
       "While links are only slow, a number, a lock or a renewal waits for at most two of the largest "
       "values, and a "
       "large write that is retried is stored."},
      {kRestore,
       "A restored or recovered cluster equals the backup or the surviving data, plus the documented "
       "changes. "
       "It repeats no token or number unless the operator chose a skip that allows it."},
      {kPipeline,
       "Writes that one node forwards to a group take effect in their order of arrival, or not at all. "
       "A response shows at least what the earlier ones on its connection and partition key showed."},
      {kSerializable,
       "Responses, events and stored keys match a model that runs the requests of all groups one at a time, "
       "each between its arrival and its response."},
      {kBystander,
       "A client of other partition keys and spaces waits for no transaction and keeps its lock, whatever "
       "other clients do or abandon."},
      {kFairness,
       "An optimistic transaction whose attempts fit into a turn commits after a bounded number of them, and "
       "no write passes a queued one of its partition key."},
      {kWork, "The keys that a request and a log entry visit stay within the budget."},
      {kResponse, "Once the faults have ended, a node responds to every request in time, without a retry."},
      {kAccounting,
       "Counters and quotas equal a recount, and return to their starting values when everything is "
       "deleted."},
      {kCost,
       "Without faults, the log entries, messages and bytes for each response stay within the scenario's "
       "limits."},
  }};
  return kRules;
}

}  // namespace pawl::sim
