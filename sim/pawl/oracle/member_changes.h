#pragma once
// Checks the preconditions of each configuration entry when a leader appends it. A broken precondition loses
// data only if particular faults follow, which random runs rarely produce.

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/log_book.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

/// Why joint consensus does not allow `next` directly after `previous`; empty if it does.
std::string_view illegal_transition(const raft::Configuration& previous, const raft::Configuration& next);

class MemberChanges {
 public:
  MemberChanges(std::uint32_t nodes, GroupId group, Duration election_timeout, Findings& findings)
      : findings_(&findings), group_(group), election_timeout_(election_timeout), leaders_(nodes + 1) {}

  /// `logs` already includes the step's write.
  void stepped(const NodeStep& step, const LogBook& logs);

 private:
  struct Leader {
    Term term;
    /// Its latest configuration, and the index of that entry.
    raft::Configuration members{};
    LogIndex members_index{};
    /// A member counts as reachable from the election, or from when it was added, for one timeout.
    std::map<NodeId, Instant> heard_at{};
    /// Members that have responded in this term.
    std::set<NodeId> responded{};
  };

  static void adopt(Leader& leader, const raft::Configuration& members, LogIndex index, Instant now);
  std::string_view objection(const NodeStep& step, const Leader& leader,
                             const raft::Configuration& next) const;

  Findings* findings_;
  GroupId group_;
  Duration election_timeout_;
  /// By node.
  std::vector<Leader> leaders_;
};

}  // namespace pawl::sim
