#pragma once
// What each group of a node was given and did in its newest step, kept for the oracles. It decides nothing.

#include <span>
#include <vector>

#include "core/node/node.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class GroupSteps final : public node::Witness {
 public:
  explicit GroupSteps(const node::Node& node);

  /// Before and after a step of the node. Its events are kept here.
  void begin();
  void end(const node::Node& node, std::vector<node::GroupEvents>&& events);

  void before_step(GroupId group, std::span<const node::Input> inputs) override;
  void after_step(GroupId group, const node::Effects& effects) override;

  /// By group.
  std::span<const GroupStep> all() const { return steps_; }

 private:
  std::vector<GroupStep> steps_;
};

}  // namespace pawl::sim
