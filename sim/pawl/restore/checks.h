#pragma once
// The oracle safe-restore: what docs/recovery.md promises, checked against the model of the old cluster.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/pawl/client/session.h"
#include "sim/pawl/restore/restored_node.h"
#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim {

/// A restore or recovery, and its result.
struct Rebuilt {
  const model::ClusterState& old;
  bool is_from_backup;
  const recovery::RebuildOptions& options;
  const recovery::Recovered& result;
  /// The data has what was acknowledged before the first time, and nothing from after the second.
  SimTime complete_until;
  SimTime taken_until;
  /// A survivor's log may hold attempts that the old cluster discarded.
  bool has_uncommitted_entries = false;
  /// The data is from this place in the old cluster's serial order, or a later one.
  std::uint64_t first_serial = 0;

  GroupId group_of(const std::string& name) const { return old.keys.group_of({"", name}); }
  bool lacks_writes(GroupId group) const { return result.stale.contains(group.value); }
};

/// The places in the old cluster's serial order from which the data may come.
struct Window {
  /// By group.
  std::vector<std::uint64_t> first;
  std::uint64_t last = 0;
};

inline constexpr std::string_view kEtcdLeasePrefix = "etcd/";

// Both return what is wrong, or an empty string.

/// Before the node's first step: it holds what the old cluster held, with the documented changes. For a
/// backup, all of it is from one instant.
std::string check_contents(const Rebuilt& rebuilt, const Window& window, const RestoredNode& node);

/// Acts as the old cluster's clients and as the operator. Nothing may be issued a second time. `disturb` is
/// called once, while suspensions are in force, and may restart or replace the node.
std::string check_service(const Rebuilt& rebuilt, RestoredNode& node, PawlSession& me,
                          const std::function<void()>& disturb);

/// From the file recovered-sequences.
std::optional<std::int64_t> last_known_value(const recovery::Recovered& result, const std::string& name);
std::vector<machine::Sequence> sequences_in(const machine::StateMachine& machine);
std::vector<machine::Sequence> sequences_in(const model::Objects& objects);
/// The highest timestamp that the old cluster can have shown to a client.
std::uint64_t highest_timestamp(const PawlSession& me);

}  // namespace pawl::sim
