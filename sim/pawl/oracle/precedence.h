#pragma once
// Judges a cluster that was told who is to lead and left alone at the end of a run: no voter of a group has a
// higher priority than its leader.

#include <cstdint>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class Precedence {
 public:
  /// `options` are those of every node.
  Precedence(std::uint32_t nodes, const node::Options& options, Findings& findings);

  /// A client asks something.
  void asked() { asked_at_ = findings_->now(); }
  void stepped(NodeId id, const node::Node& machine);
  /// The run is over. Nothing is judged unless it was quiet for long enough.
  void judge() const;

 private:
  /// A group that a node leads, and a voter of it that it knows to have a higher priority.
  struct Slight {
    GroupId group;
    NodeId better;
  };

  Findings* findings_;
  Duration needs_;
  SimTime asked_at_;
  /// By node, after its newest step.
  std::vector<std::vector<Slight>> slights_;
};

}  // namespace pawl::sim
