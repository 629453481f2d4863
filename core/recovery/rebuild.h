#pragma once
// The state of a new cluster, from a backup or from the surviving data directories of an old one.
//
// A recovery continues where the most advanced log of each group ends. If a majority of the group's voters
// survives, that log holds everything that was acknowledged (Raft thesis 3.6.1). Its uncommitted entries are
// applied too: their clients were told that the outcome is unknown.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/recovery/later_values.h"
#include "core/recovery/recovered_store.h"
#include "core/recovery/survivor.h"

namespace pawl::recovery {

struct RebuildOptions {
  WallTime now;
  /// The directories may lack writes, even if they are those of a majority.
  bool is_stale = false;
  /// As in lost_writes.h.
  std::optional<std::uint64_t> skip{};
  std::optional<std::uint64_t> epoch{};
  /// When the data was last current: the start of a backup, or the last write to a directory.
  std::optional<WallTime> taken_at{};
  /// The longest lease that a lost write may have granted.
  Duration longest_lease = kLeaseMax;
};

/// The state of every group, and what is known about its completeness.
struct Recovered {
  std::vector<GroupState> states;
  /// That of the source, and at least kOldestLevel.
  FeatureLevel level = kSupportedLevel;
  /// The groups that may lack acknowledged writes.
  std::set<std::size_t> stale;
  SettledHolds holds;
  /// Where tokens and revisions continue, if they jump.
  std::optional<std::uint64_t> counter_base;
  /// As SequenceSuspension::apply() returns it, of all groups.
  std::string last_known;

  /// How long locks are suspended, if writes may be missing.
  std::uint64_t lease_ms = 0;

  // Only from recover().
  /// The survivor that is most advanced in group 0.
  std::size_t best_survivor = 0;
  std::set<std::uint64_t> absent_voters;
  /// The groups without a surviving replica, and their last known members.
  std::map<std::size_t, raft::Configuration> empty_groups;
  bool has_copies = false;
  std::uint64_t sequences = 0;
  std::uint64_t remembered = 0;
  std::uint64_t keys = 0;
};

/// `states` are those of BackupReplay, by group. `later` is what an archive knows beyond them.
Result<Recovered> restore(std::vector<GroupState> states, FeatureLevel level, const RebuildOptions& options,
                          ValueStore& values, const LaterValues& later = {});

/// By group, for a new cluster whose data is on `self`. The other nodes start empty, and are readmitted like
/// members with new disks; the other groups follow group 0.
std::vector<raft::Configuration> initial_configurations(const Recovered& recovered, NodeId self,
                                                        const std::vector<NodeId>& nodes);
/// There is at least one survivor, and all are of one cluster.
Result<Recovered> recover(std::vector<Survivor> survivors, const RebuildOptions& options, ValueStore& values);

}  // namespace pawl::recovery
