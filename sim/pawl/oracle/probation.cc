#include "sim/pawl/oracle/probation.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

Probation::Probation(std::uint32_t nodes, const node::Options& options, Findings& findings)
    : findings_(&findings),
      timeout_(options.raft.election_timeout),
      doublings_max_(options.probation_doublings_max),
      nodes_(nodes) {}

void Probation::stepped(const GroupsStep& step) {
  const auto timeouts = [&](std::uint32_t doublings) { return timeout_ * (std::int64_t{4} << doublings); };
  const SimTime now = findings_->now();
  Record& node = nodes_[step.node.value - 1];
  // A node with several groups takes a step for each heartbeat.
  if (const auto before = std::exchange(node.stepped_at, now); before && now - *before > timeout_ * 2) {
    const bool may_be_forgotten = *before - node.back_at > timeouts(doublings_max_ + 1) - timeout_;
    node.pauses = may_be_forgotten ? 1 : node.pauses + 1;
    node.back_at = now;
  }
  if (node.pauses < 2) return;
  const Duration wanted = timeouts(std::min(node.pauses - 1, doublings_max_));
  const Duration well = now - node.back_at;
  for (const GroupStep& group : step.groups) {
    const bool is_handed_a_group = group.is_new && group.status.raft.role == raft::Role::Candidate &&
                                   std::ranges::count(group.heard, Heard::What::HandOver, &Heard::what) > 0;
    PAWL_SOMETIMES("oracle.failing-node-is-handed-a-group-at-last", is_handed_a_group);
    // A message from before the pause arrives at its end.
    if (!is_handed_a_group || well < timeout_ || well + timeout_ >= wanted) continue;
    findings_->violated(
        oracle::kProbation,
        fmt::format("node {} is handed a group {} ms after its pause number {}, and should "
                    "have had to stay well for {} ms",
                    step.node.value, well.ns / 1'000'000, node.pauses, wanted.ns / 1'000'000));
  }
}

}  // namespace pawl::sim
