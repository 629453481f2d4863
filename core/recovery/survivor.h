#pragma once
// What the data directory of a stopped node holds.

#include <vector>

#include "core/node/group/group.h"
#include "core/recovery/value_store.h"

namespace pawl::recovery {

struct GroupCopy {
  /// Its checkpoint, and the log after that.
  node::Boot boot;
  /// Where the log ends.
  raft::LogPosition last;
  /// By the newest entry that names them.
  raft::Configuration members;
  /// The group's replicas are on other nodes, so there is neither log nor checkpoint (raft::Raft::is_hollow).
  bool is_elsewhere = false;
};

struct Survivor {
  /// Which member of its cluster it is (core/base/member_id.h).
  NodeId member;
  std::vector<GroupCopy> groups;
  FeatureLevel level = kSupportedLevel;
  /// The directory is a copy, whose age only the operator knows.
  bool is_copy = false;
  /// The copy has replaced newer data.
  bool is_rolled_back = false;
};

GroupCopy group_copy(node::Boot boot, NodeId member, const raft::Configuration& initial_members);

/// The state after the last entry of the log, whether or not that was committed. Sets its cluster time.
Result<machine::StateMachine> replay_log(node::Boot boot, ClusterTime& time, ValueStore& values);

}  // namespace pawl::recovery
