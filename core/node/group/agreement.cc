#include "core/node/group/agreement.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/tunable.h"

namespace pawl::node {
namespace {

/// A member that lags further behind is compared again when it is nearer.
const tunable::Limit kIndicesMax({"limit.digests-per-member", 64, 1, 3});

}  // namespace

std::optional<StateDiffers> Agreement::takes(NodeId node, const StateDigest& state,
                                             std::span<const NodeId> voters) {
  std::vector<StateDigest>& said = said_[node];
  if (!digest_at(node, state.index)) said.push_back(state);
  if (kIndicesMax.is_exceeded_by(said.size())) said.erase(said.begin());
  std::erase_if(said_, [&](const auto& each) {
    return each.first != self_ && std::ranges::find(voters, each.first) == voters.end();
  });
  const std::optional<Digest> own = digest_at(self_, state.index);
  if (!own) return std::nullopt;
  std::optional<StateDiffers> found;
  std::size_t against = 0;
  for (const NodeId other : voters) {
    const std::optional<Digest> digest = digest_at(other, state.index);
    PAWL_SOMETIMES("node.compares-its-state", digest && other != self_);
    if (!digest || digest == own) continue;
    ++against;
    found = StateDiffers{.index = state.index, .other = other};
  }
  if (found) found->is_outvoted = voters.size() - against < voters.size() / 2 + 1;
  return found;
}

std::optional<Digest> Agreement::digest_at(NodeId node, LogIndex index) const {
  const auto said = said_.find(node);
  if (said == said_.end()) return std::nullopt;
  const auto found =
      std::ranges::find(said->second.rbegin(), said->second.rend(), index, &StateDigest::index);
  return found == said->second.rend() ? std::nullopt : std::optional(found->digest);
}

}  // namespace pawl::node
