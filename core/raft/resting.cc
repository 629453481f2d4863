// What a leader and its followers need to do without heartbeats for a while. Heartbeats only say that
// somebody is still there, and nothing that is safe depends on when they come: so whoever knows that by other
// means may say it in their place (core/node/group/quiescence.cc).

#include <algorithm>

#include "core/base/check.h"
#include "core/raft/raft.h"

namespace pawl::raft {

ReadSeq Raft::call_roll() {
  auto* leader = std::get_if<Leader>(&role_);
  PAWL_CHECK(leader != nullptr);
  leader->reads.begin_empty();
  return leader->reads.newest();
}

void Raft::heard_otherwise(Instant now, NodeId member, Instant heard_at) {
  advance_now(now);
  if (auto* leader = std::get_if<Leader>(&role_)) {
    Progress* follower = leader->find(member);
    PAWL_CHECK(follower != nullptr);
    follower->heard_at = std::max(follower->heard_at, heard_at);
    follower->sent_at = now_;
    leader->tell_at = now_ + options_.heartbeat_interval;
    return;
  }
  auto* follower = std::get_if<Follower>(&role_);
  PAWL_CHECK(follower != nullptr && follower->leader == member);
  follower->heard_at = std::max(follower->heard_at, heard_at);
  if (election_at_ != kNever) election_at_ = std::max(election_at_, follower->heard_at + patience_);
}

}  // namespace pawl::raft
