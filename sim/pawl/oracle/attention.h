#pragma once
// Who hears whom, counted outside of the nodes: a leader that its quorum answers must go on leading, and
// nobody who hears a leader may help another one into its place. Both hold while any fault stands, because
// both speak of what this node was told. While a group rests, the pulses of nodes count for its heartbeats.

#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class Attention {
 public:
  /// `election_timeout` is that of every node.
  Attention(std::uint32_t nodes, Duration election_timeout, Findings& findings)
      : findings_(&findings), timeout_(election_timeout), nodes_(nodes + 1) {
    for (Node& node : nodes_) node.answered.resize(nodes + 1);
  }

  void booted(NodeId node, const raft::Status& status);
  void stepped(const NodeStep& step);

 private:
  struct Answered {
    NodeId member;
    Term term;
    Instant at;
  };
  /// What a node was after its newest step, and whom it has heard since it started.
  struct Node {
    raft::Role role = raft::Role::Follower;
    Term term;
    NodeId leader;
    /// The newest word of `leader` as the leader of `term`.
    Instant leader_at;
    Instant leads_since;
    bool rests = false;
    /// By node.
    std::vector<Answered> answered;
  };

  static void count_pulses(Node& node, const NodeStep& step);
  void note(Node& node, const NodeStep& step) const;
  bool hears_leader(const Node& node, Instant now) const;
  void judge_end(const Node& node, const NodeStep& step, Term term) const;
  void judge_vote(const Node& node, const NodeStep& step, const raft::VoteCast& vote) const;

  Findings* findings_;
  Duration timeout_;
  std::vector<Node> nodes_;
};

}  // namespace pawl::sim
