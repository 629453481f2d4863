// What a leader and its followers need to do without heartbeats for a while. Heartbeats only say that
// somebody is still there, and nothing that is safe depends on when they come: so whoever knows that by other
// means may say it in their place (core/node/group/quiescence.cc).

#include <algorithm>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {

ReadSeq Raft::call_roll() {
  auto* leader = std::get_if<Leader>(&role_);
  PAWL_CHECK(leader != nullptr);
  leader->reads.begin_empty();
  return leader->reads.newest();
}

void Raft::heard_busy(NodeId member, Instant heard_at) {
  if (auto* leader = std::get_if<Leader>(&role_)) {
    if (Progress* follower = leader->find(member)) {
      follower->heard_at = std::max(follower->heard_at, heard_at);
      wait_for_part(*follower, heard_at);
    }
    // A successor that has been told will campaign. After further entries it would depose this node and lose.
    auto& transfer = leader->transfer;
    if (transfer && transfer->told && transfer->target == member &&
        transfer->deadline < heard_at + options_.election_timeout) {
      PAWL_SOMETIMES("raft.hand-over-waits-for-a-busy-successor");
      transfer->deadline = heard_at + options_.election_timeout;
      // If the first order was lost, a successor that is often busy must not keep this node waiting.
      send(member, CampaignNow{.term = hard_.term});
    }
    return;
  }
  auto* follower = std::get_if<Follower>(&role_);
  // During an election, a voter waits for its candidate, and the candidate for the votes that it lacks.
  const auto* candidate = std::get_if<Candidate>(&role_);
  const bool awaits_vote =
      candidate != nullptr && members().is_voter(member) && candidate->ballots.of(member) == Ballot::Missing;
  const bool awaits_result = follower != nullptr && follower->leader == kNobody &&
                             hard_.voted_for == member && log_.last().term != hard_.term;
  if ((awaits_vote || awaits_result) && election_at_ < heard_at + patience_) {
    PAWL_SOMETIMES("raft.election-waits-for-a-busy-member");
    election_at_ = heard_at + patience_;
  }
  if (follower == nullptr || follower->leader != member || follower->has_leader_left ||
      heard_at <= follower->heard_at)
    return;
  PAWL_SOMETIMES("raft.follower-waits-for-a-busy-leader");
  follower->heard_at = heard_at;
  if (election_at_ != kNever) election_at_ = std::max(election_at_, heard_at + patience_);
}

void Raft::discount(Instant from, Instant until) {
  advance_now(until);
  const auto shifted = [&](Instant heard_at) { return std::min(heard_at + (until - from), until); };
  if (auto* leader = std::get_if<Leader>(&role_)) {
    for (const Progress& follower : leader->followers)
      heard_busy(follower.node(), shifted(follower.heard_at));
  } else if (const auto* follower = std::get_if<Follower>(&role_);
             follower != nullptr && follower->leader != kNobody) {
    heard_busy(follower->leader, shifted(follower->heard_at));
  }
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
