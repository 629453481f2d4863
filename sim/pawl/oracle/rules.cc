#include "sim/pawl/oracle/rules.h"

#include <array>

namespace pawl::sim {

std::span<const OracleRule> rules_of_pawl() {
  using namespace oracle;
  static constexpr std::array<OracleRule, 24> kRules{{
      {kInvariant,
       "The facts about one node's consensus hold after every step, and it applies what is committed, once."},
      {kOneLeader, "A term has one leader at most, in one life of one node (Raft thesis 3.4)."},
      {kLeaderKept,
       "Who hears a quorum goes on leading, and who hears a leader votes for nobody else (Raft thesis 4.2.3, "
       "6.2)."},
      {kLogMatching,
       "Entries of the same index and term are the same, and so is all before them (Raft thesis 3.5); logs "
       "have no holes, terms never decrease along them, and hybrid times grow."},
      {kCommitted,
       "What was committed once stays, at its place and with its term, and every later leader has it (Raft "
       "thesis 3.6.3)."},
      {kCommitDurable, "What is committed lies durably on a majority of the disks."},
      {kDigest, "Nodes that applied the same index hold the same state."},
      {kPromiseEarly,
       "A vote or an acknowledgement leaves, and an entry counts as durable, only when it is on the own "
       "disk."},
      {kPromiseKept, "A vote or an acknowledgement that has left is still true after a restart."},
      {kHistory,
       "What the clients saw has an order that explains it (it is linearizable): every number is handed out "
       "once, none is left out, and a key has one effect and one answer."},
      {kModel, "Every answer is the one that the objects' model gives for the committed log."},
      {kRefused, "What was refused as not done is never done, and nothing is done that nobody asked for."},
      {kOneHolder,
       "A lock has one holder at a time, for as long as it was told, in the order in which they came; each "
       "token and incarnation is larger than those before it under its root."},
      {kGuidance, "A node that knows the leader names it, and brings requests to it where it is asked to."},
      {kBounds, "What a node keeps, and what it has under way, stays within its limits."},
      {kService, "In quiet, and soon after a single fault, clients are served in good time."},
      {kAlarm, "Nobody is told of a loss that did not happen."},
      {kRouting,
       "A request is answered by the group of its root, and refused if it has several; a page holds the "
       "first "
       "names of all groups."},
      {kRest,
       "A group without work comes to rest; it wakes for its timers, and when its leader or its quorum falls "
       "silent."},
      {kSteward,
       "All groups come to live on as many members of group 0 as they should, which lets voters go last, and "
       "the voters hold and lead equally many."},
      {kPrecedence, "Left alone, each group comes to be led by one of its voters of the highest priority."},
      {kSafeUpgrade,
       "A feature level is logged only after every member has confirmed it, never reaches an old version, "
       "and never decreases."},
      {kOneCluster, "Of one list of members no more than one cluster begins, whichever folder is lost."},
      {kMemberStays, "A node with its own folder and the right command line is neither refused nor removed."},
  }};
  return kRules;
}

}  // namespace pawl::sim
