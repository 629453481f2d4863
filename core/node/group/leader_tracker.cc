#include "core/node/group/leader_tracker.h"

#include <utility>

namespace pawl::node {

LeaderTracker::LeaderTracker(const Options& options, const raft::Raft& raft, Instant now) {
  // A node outside any cluster holds no requests, because its host will replace it.
  const bool is_in_cluster = raft.members().is_member(options.raft.self) || raft.is_hollow();
  // With several groups, an election may first wait for a preferred node that is down.
  const Duration first_election = options.raft.election_timeout * (options.groups == 1 ? 2 : 4);
  wait_until_ = is_in_cluster ? now + first_election : now;
}

bool LeaderTracker::update(const StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  const std::pair current{ctx.raft.leader(), ctx.raft.term()};
  const bool has_leader = current.first != kNobody;
  if (std::exchange(has_leader_, has_leader) && !has_leader)
    wait_until_ = now + ctx.options.raft.election_timeout * 2;
  if (!has_leader || current == last_known_) return false;
  last_known_ = current;
  return true;
}

bool LeaderTracker::awaits_election(const raft::Status& status, const StepContext& ctx) const {
  const Instant now = ctx.now.monotonic;
  return now < wait_until_ && !ctx.lifecycle.is_retiring && status.leader == kNobody;
}

}  // namespace pawl::node
