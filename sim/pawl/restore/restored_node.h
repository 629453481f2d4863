#pragma once
// The cluster that a restore or recovery creates: one node with the data, and perhaps two that start empty
// and join it. It has a clock, disks and links of its own, and answers without any time passing for the old
// cluster.

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "core/recovery/rebuild.h"
#include "sim/pawl/folder.h"

namespace pawl::sim {

class RestoredNode {
 public:
  /// Writes the first node's data directory, and starts all nodes at `wall`.
  RestoredNode(const recovery::Recovered& recovered, recovery::ValueStore& values, WallTime wall,
               Choices& choices, std::uint64_t nodes = 1);

  /// As through pawld, which checks the suspensions first. The nodes take turns.
  machine::Outcome ask(const node::Ask& content);
  void wait(Duration duration);
  /// Of all nodes.
  void crash_and_restart();
  /// Waits until every node votes in every group. False if they do not.
  bool await_all_voters();

  /// Whether a joining node would accept the checkpoint of every group as a snapshot.
  bool has_valid_checkpoints() const;
  std::uint64_t group_count() const { return start_times_.size(); }
  /// The group's cluster time in the data that the cluster started with.
  ClusterTime start_time(GroupId group) const { return start_times_[group.value]; }
  /// Of the first node.
  const machine::StateMachine& machine(GroupId group) const {
    return members_.front().node->group(group).machine();
  }
  /// Copies of the data directories.
  std::vector<recovery::Survivor> survivors() const;
  WallTime wall() const { return now_.wall; }
  Duration uptime() const { return now_.monotonic - Instant{}; }

 private:
  struct Member {
    node::Options options;
    Folder folder;
    Instant wake_at{};
    std::optional<node::Node> node{};
    RowsUnderWay rows{};
    std::vector<node::Input> inbox{};
  };

  void start(Member& member);
  /// Takes one step of each node that has something to do, at `limit` at the latest unless inputs are
  /// waiting.
  void step(Instant limit);
  void step(Member& member);

  Choices* choices_;
  Now now_;
  std::vector<ClusterTime> start_times_;
  std::deque<Member> members_;
  ClientRef client_;
  std::optional<machine::Outcome> response_;
};

}  // namespace pawl::sim
