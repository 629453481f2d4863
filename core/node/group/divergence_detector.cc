#include "core/node/group/divergence_detector.h"

namespace pawl::node {

void DivergenceDetector::on_applied(Lifecycle& lifecycle, StepContext& ctx) {
  if (!agreement_.is_due(ctx.state.index())) return;
  const StateDigest own{.index = ctx.state.index(), .digest = ctx.state.machine().digest()};
  for (const NodeId member : ctx.raft.members().voters)
    if (member != ctx.options.raft.self) ctx.mail_to(member).emplace_back(own);
  compare(ctx.options.raft.self, own, lifecycle, ctx);
}

void DivergenceDetector::compare(NodeId node, const StateDigest& state, Lifecycle& lifecycle,
                                 StepContext& ctx) {
  const auto differs = agreement_.takes(node, state, ctx.raft.members().voters);
  if (!differs) return;
  ctx.effects.events.emplace_back(*differs);
  if (!differs->is_outvoted) return;
  lifecycle.has_diverged = true;
  lifecycle.is_retiring = true;
}

}  // namespace pawl::node
