// A member that comes back with an old copy of its folder. Its votes and acknowledgements since then are
// forgotten here, and were counted elsewhere. So it asks all others how far they are
// (core/node/group/inquiry.h), and behaves as if it had promised all that they know of: what it did promise
// is among that.

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {

void Raft::take_part(Instant now, Term term, LogPosition floor, Choices& choices) {
  PAWL_CHECK(is_silent_);
  advance_now(now);
  is_silent_ = false;
  floor_ = floor;
  PAWL_SOMETIMES("raft.returns-with-less-than-others-have", log_.last() < floor);
  PAWL_SOMETIMES("raft.returns-to-a-later-term", term > hard_.term);
  // Its vote of that term may be given away: it keeps it, and no candidate gets it.
  if (term > hard_.term) set_term(term, options_.self);
  if (hard_.voted_for == kNobody && hard_.term > Term{}) hard_.voted_for = options_.self;
  // Even if nothing did: what is written next says whether this folder holds all.
  hard_changed_ = true;
  restart_election_timer(choices);
}

bool Raft::holds_its_promises() const { return !is_silent_ && log_.last() >= floor_; }

void Raft::forget(Instant now, NodeId member) {
  advance_now(now);
  auto* leader = std::get_if<Leader>(&role_);
  Progress* follower = leader == nullptr ? nullptr : leader->find(member);
  if (follower == nullptr) return;
  PAWL_SOMETIMES("raft.leader-forgets-what-was-acknowledged", follower->match() > LogIndex{});
  follower->begin_anew(log_.last_index(), leader->reads.newest());
}

}  // namespace pawl::raft
