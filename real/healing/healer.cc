#include "real/healing/healer.h"

#include <algorithm>
#include <vector>

namespace pawl::real {

void Healer::after_step(Instant now) {
  const raft::Raft& raft = host_.raft();
  leads_since_ = raft.is_leader() ? std::min(leads_since_, now) : kNever;
  if (now < look_at_ || left_for_) return;
  look_at_ = now + raft.options().heartbeat_interval;
  const NodeId chosen = choose(now);
  committed_ = raft.status().commit;
  peers_.tell_of_damage(!damage_.empty(), chosen);
  const NodeId spared = raft.is_leader() ? chosen : peers_.spared_by(raft.leader());
  if (damage_.empty() || spared != raft.options().self) return;
  left_for_ = damage_;
  host_.retire("the others can do without its damaged folder");
}

NodeId Healer::choose(Instant now) {
  const raft::Raft& raft = host_.raft();
  // The leader before may have spared somebody who still answers: itself, for one.
  if (!raft.is_leader() || now < leads_since_ + Sparing::kLeavingMax || is_changing(raft)) return kNobody;
  std::vector<NodeId> damaged = peers_.damaged();
  if (!damage_.empty()) damaged.push_back(raft.options().self);
  std::vector<NodeId> answering{raft.options().self};
  for (const raft::Progress& follower : raft.followers())
    if (follower.match() >= committed_ && now < follower.heard_at + raft.options().election_timeout)
      answering.push_back(follower.node());
  return sparing_.choose(now, raft.members(), damaged, answering);
}

}  // namespace pawl::real
