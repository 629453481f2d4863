#include "sim/pawl/oracle/precedence.h"

#include <fmt/format.h>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "sim/pawl/oracle/repose.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

Precedence::Precedence(std::uint32_t nodes, const node::Options& options, Findings& findings)
    : findings_(&findings), needs_(time_to_repose(options)), slights_(nodes) {}

void Precedence::stepped(NodeId id, const node::Node& machine) {
  std::vector<Slight>& slights = slights_[id.value - 1];
  slights.clear();
  const node::Placement& placement = machine.placement();
  for (GroupId group; group.value < machine.group_count(); group = group.next()) {
    const raft::Raft& raft = machine.group(group).raft();
    if (!raft.is_leader()) continue;
    for (const NodeId voter : raft.members().voters)
      if (placement.priority_of(voter) > placement.priority_of(id))
        slights.push_back({group, node_of(voter)});
  }
}

void Precedence::judge() const {
  if (findings_->now() < asked_at_ + needs_) return;
  PAWL_SOMETIMES("end.priorities-had-time-to-tell");
  for (std::size_t node = 1; node <= slights_.size(); ++node)
    for (const Slight& it : slights_[node - 1])
      findings_->violated(
          oracle::kPrecedence,
          fmt::format("node {} leads group {} at the end of the run, although node {} has a higher priority",
                      node, it.group.value, it.better.value));
}

}  // namespace pawl::sim
