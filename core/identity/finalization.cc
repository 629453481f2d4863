// Finalizing an upgrade. Part of Acquaintances (core/identity/acquaintances.h).
//
//   1. On the operator's command, the leader of group 0 raises the level of its data directory.
//   2. Every node that sees this in a handshake raises its own, durably, and says so in its next handshake.
//   3. When all members have done so, the leader refuses older peers and logs the level in group 0.
//   4. The other groups follow (core/node/steward.h).
//
// An old binary cannot open a raised directory. So a rollback that races with finalization either fails to
// start, or holds finalization at step 2 until that node is upgraded again.
//
// In a new cluster, bootstrap replaces step 1. The host stores the level before the bootstrap record, so a
// crash cannot leave the cluster at a lower level.
//
// Every directory that this binary opens has at least kOldestLevel, but its log may not: the cluster is new,
// was migrated, or stopped while it was finalizing. Nodes then serve at kOldestLevel all the same. It is
// still logged, by steps 3 and 4, because the release of that level serves only what its log has.

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/identity/acquaintances.h"

namespace pawl::identity {

std::optional<wire::Levels> Acquaintances::levels_of(NodeId member) const {
  if (member == membership_.own_member()) return own_levels();
  if (!voices_.contains(node_of(member)) || member_at(node_of(member)) != member) return std::nullopt;
  return greetings_.at(node_of(member)).levels;
}

wire::Levels Acquaintances::own_levels() const {
  wire::Levels levels = own_.levels;
  levels.directory = membership_.known().level;
  return levels;
}

std::expected<void, UpgradeBlocker> Acquaintances::begin_finalization(const raft::Configuration& members) {
  if (members.level >= own_.levels.supported) return {};
  for (const NodeId member : members.members()) {
    const auto levels = levels_of(member);
    if (!levels || levels->supported < own_.levels.supported)
      return std::unexpected(UpgradeBlocker{.node = node_of(member), .is_connected = levels.has_value()});
  }
  membership_.raise_level(own_.levels.supported);
  return {};
}

std::optional<raft::Configuration> Acquaintances::continue_finalization(const raft::Raft& first) {
  const FeatureLevel level = membership_.known().level;
  if (!first.is_leader() || first.members().level >= level) return std::nullopt;
  for (const NodeId member : first.members().members()) {
    const auto levels = levels_of(member);
    if (level > kOldestLevel && (!levels || levels->directory < level)) return std::nullopt;
  }
  raft::Configuration target = first.members();
  target.level = level;
  if (!first.refusal_of_members(target).empty()) return std::nullopt;
  PAWL_SOMETIMES("identity.feature-level-is-logged");
  require_level(level);
  return target;
}

void Acquaintances::choose_initial_level() {
  const KnownCluster& known = membership_.known();
  if (!is_settled(known.record) || membership_.is_guest()) return;
  FeatureLevel level = std::min(bootstrap_level_, own_.levels.supported);
  for (const birth::Incarnation& member : known.record.members) {
    if (member == known.self) continue;
    const wire::Greeting* greeting = greeting_of(member.node);
    // A member that already runs has chosen the level, perhaps long ago; adopt_levels() follows it.
    if (greeting == nullptr || greeting->birth.record.stage == birth::Stage::Open) return;
    level = std::min(level, greeting->levels.supported);
  }
  membership_.raise_level(level);
}

void Acquaintances::require_level(FeatureLevel level) {
  if (level <= own_.levels.required) return;
  own_.levels.required = level;
  membership_.raise_level(level);
  listen_anew();
}

bool Acquaintances::is_compatible(const wire::Greeting& peer) const {
  // By joining a cluster that is not finalized, this node would raise its members' directories unasked.
  if (has_begun(peer.birth.record) && peer.levels.directory < kOldestLevel) return false;
  return peer.levels.supported >= own_.levels.required && own_.levels.supported >= peer.levels.required;
}

/// A handshake precedes the entries on its connection, so no entry is stored in a directory of a lower level.
void Acquaintances::adopt_levels() {
  FeatureLevel required = own_.levels.required;
  for (const auto& [connection, speaker] : speakers_) {
    const wire::Levels& levels = speaker.greeting.levels;
    if (!membership_.is_kin(speaker.greeting.birth.record) || levels.directory > own_.levels.supported)
      continue;
    membership_.raise_level(levels.directory);
    required = std::max(required, levels.required);
  }
  require_level(required);
}

}  // namespace pawl::identity
