#include "real/healing/healer.h"

#include <algorithm>
#include <map>
#include <vector>

namespace pawl::real {

void Healer::after_step(Instant now) {
  const raft::Raft& raft = host_.raft();
  leads_since_ = raft.is_leader() ? std::min(leads_since_, now) : kNever;
  if (now < look_at_ || left_for_) return;
  look_at_ = now + raft.options().heartbeat_interval;
  wire::Health own{.is_damaged = !damage_.what.empty(), .has_damaged_rows = damage_.is_in_rows};
  own.spared = choose(now, own);
  committed_ = raft.status().commit;
  peers_.tell_of(own);
  if (!own.is_damaged) return;
  const NodeId spared = raft.is_leader() ? own.spared : peers_.health()[raft.leader()].spared;
  if (spared != raft.options().self) return;
  left_for_ = damage_.what;
  retire_();
}

NodeId Healer::choose(Instant now, const wire::Health& own) {
  const raft::Raft& raft = host_.raft();
  // The leader before may have spared somebody who still answers: itself, for one.
  if (!raft.is_leader() || now < leads_since_ + Sparing::kLeavingMax || is_changing(raft)) return kNobody;
  std::map<NodeId, wire::Health> told = peers_.health();
  std::vector<Sparing::Member> members;
  for (const raft::Progress& follower : raft.followers()) {
    const bool answers =
        follower.match() >= committed_ && now < follower.heard_at + raft.options().election_timeout;
    members.push_back({.id = follower.node(), .health = told[follower.node()], .answers = answers});
  }
  // Last: a leader that goes costs an election.
  members.push_back({.id = raft.options().self, .health = own, .answers = true});
  return sparing_.choose(now, raft.members(), members, host_.replicas());
}

}  // namespace pawl::real
