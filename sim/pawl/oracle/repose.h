#pragma once
// Judges a cluster of several groups that was left alone at the end of a run: all groups but the first rest
// and say nothing, the voters lead equally many of them, and all have the members of the first: each lives
// on as many of them as it should, and each node holds equally many.

#include <cstdint>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

/// For how long nobody asks anything at the end of such a run. A node that has come back is given groups
/// after 4 election timeouts or its probation, and a hand-over that failed is tried again after 10.
inline Duration time_to_repose(const node::Options& options) {
  const Duration drawn = options.follow_requests > 0 ? options.follow_for : Duration{};
  const std::int64_t probation = std::int64_t{4} << options.probation_doublings_max;
  return options.raft.election_timeout * (21 + probation) + options.rest_after + drawn + seconds(3);
}

class Repose {
 public:
  /// `options` are those of every node.
  Repose(std::uint32_t nodes, const node::Options& options, Findings& findings)
      : findings_(&findings),
        needs_(time_to_repose(options)),
        rest_after_(options.rest_after),
        groups_(options.groups, Group{.nodes = std::vector<Member>(nodes)}) {}

  /// A client asks something.
  void asked() { asked_at_ = findings_->now(); }
  /// A message of the group leaves a node.
  void spoke(GroupId group) { groups_[group.value].spoke_at = findings_->now(); }
  void stepped(const GroupsStep& step);
  /// The run is over. Nothing is judged unless it was quiet for long enough.
  void judge() const;

 private:
  /// A group on one node, after its newest step.
  struct Member {
    bool rests = false;
    bool leads = false;
    bool is_hollow = false;
    raft::Configuration members{};
  };
  struct Group {
    std::vector<Member> nodes;
    /// The nodes on which the first node wants it.
    std::vector<NodeId> wanted{};
    SimTime spoke_at{};
    /// A group that keeps locks is awake, for their leases.
    SimTime had_locks_at{};
  };

  void judge_rest(GroupId id) const;
  void judge_members(GroupId id) const;
  void judge_places(GroupId id) const;
  void judge_shares() const;

  Findings* findings_;
  Duration needs_;
  Duration rest_after_;
  SimTime asked_at_;
  std::uint64_t replicas_ = 0;
  bool was_moved_ = false;
  /// Zones come before even shares. The audit of the placement table checks the shares within each zone.
  bool has_zones_ = false;
  /// Their leaders are not rebalanced.
  bool had_ephemeral_keys_ = false;
  /// All voters have one priority. If not, who leads is for Precedence to judge.
  bool are_equals_ = true;
  std::vector<Group> groups_;
};

}  // namespace pawl::sim
