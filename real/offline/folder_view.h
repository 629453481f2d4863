#pragma once
// What lies in the data folder of a node that does not run, read without changing a byte of it.

#include <expected>
#include <string>
#include <vector>

#include "core/machine/state_machine.h"
#include "core/node/group/group.h"
#include "core/raft/configuration.h"
#include "core/raft/entry.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"
#include "real/disk/folder_marks.h"
#include "real/disk/members_file.h"

namespace pawl::real {

struct GroupView {
  /// Its rows, and the log behind them.
  node::Boot boot;
  /// Where the log ends.
  raft::LogPosition last;
  /// By the newest entry that says so.
  raft::Configuration members;
  /// The group lives on other nodes: neither log nor rows are here (raft::Raft::is_hollow).
  bool is_elsewhere = false;
};

struct FolderView {
  Identity identity;
  KnownCluster known;
  /// Which member of its cluster it is (core/base/member_id.h).
  NodeId member;
  /// By their numbers.
  std::vector<GroupView> groups;
  Provenance provenance = Provenance::Original;
};

/// Reads and checks everything. Errors: kExitData if it is no data folder or nothing began in it, kExitDisk
/// if something is damaged or its node was outvoted, kExitTryLater if its node runs.
std::expected<FolderView, Failure> look_into(const std::string& path);

/// Those that get the log, for people: "1, 2, 4".
std::string holders_text(const raft::Configuration& members);

/// The state after the last entry of the log, whether or not that was ever committed, and its cluster time.
machine::StateMachine replay(node::Boot boot, ClusterTime& time);

}  // namespace pawl::real
