#pragma once
// The state of every group, put together from the status of every member. It relies only on fields that all
// releases with groups report, so it also works during a rolling upgrade.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "real/cli/status.h"

namespace pawl::real::cli {

using NodeSet = std::set<std::uint64_t>;

struct GroupSurvey {
  /// 0 if no responding node leads the group.
  std::uint64_t leader = 0;
  NodeSet voters;
  /// The voters that respond, follow the leader and have applied all that was applied when the survey began.
  NodeSet in_sync;
  /// The voters are changing, so a simple majority of them may not be a quorum.
  bool is_changing = false;

  /// How many more in-sync voters can fail after `stopped` have; negative without a majority.
  std::int64_t margin(const NodeSet& stopped = {}) const;
};

struct NodeSurvey {
  bool responds = false;
  /// Empty unless the node responds.
  v1::StatusReply status;
  /// Why none of its replicas counts; empty if they can.
  std::string problem;
  /// The groups that it should hold, and those of them in which it is not in sync.
  std::uint64_t groups = 0;
  std::uint64_t groups_behind = 0;
  /// Missing entries in all groups; at least one for each group in which it is behind.
  std::uint64_t lag = 0;
};

struct Survey {
  /// Why there is no result; empty if there is one.
  std::string error;
  /// Every member, by node ID.
  std::map<std::uint64_t, NodeSurvey> nodes;
  std::vector<GroupSurvey> groups;
  /// What needs an operator although the cluster serves, as far as the nodes' status does not show it.
  std::vector<std::string> warnings;
};

/// Evaluates `latest` against the applied indexes in `first`, which was collected no later.
Survey evaluate_survey(const std::vector<NodeAnswer>& first, const std::vector<NodeAnswer>& latest);

/// Asks the endpoints and the members that they name. Replicas get a moment to reach their leaders.
Survey survey_cluster(const Flags& flags);

}  // namespace pawl::real::cli
