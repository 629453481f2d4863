// Read barriers whose messages the caller carries, so that one round serves many groups, and reads on
// followers (Raft thesis 6.4). A read is safe once a quorum has been in the leader's term after the read
// arrived: no later leader can have committed anything before that.

#include <algorithm>

#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {

void Raft::confirm_read(NodeId member, ReadTicket ticket) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || ticket.term != hard_.term || ticket.seq > leader->reads.newest()) return;
  Progress* follower = leader->find(member);
  if (follower == nullptr) return;
  follower->read_confirmed = std::max(follower->read_confirmed, ticket.seq);
  confirm_reads(*leader);
}

std::optional<LogIndex> Raft::read_index_with(NodeId member, Term term) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || term != hard_.term || members().is_joint()) return std::nullopt;
  // Until then, an earlier leader may have committed more than this one knows.
  if (commit_ < leader->no_op) return std::nullopt;
  const auto ballot_of = [&](NodeId node) {
    return node == options_.self || node == member ? Ballot::Granted : Ballot::Missing;
  };
  if (vote_result(members(), ballot_of) != VoteResult::Won) return std::nullopt;
  return commit_;
}

void Raft::learn_commit(NodeId leader, Term term, LogIndex index) {
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != leader || !supports(term)) return;
  PAWL_SOMETIMES("raft.read-index-tells-of-a-commit", std::min(index, follower->matched) > commit_);
  // Beyond `matched` this log may differ from the leader's.
  advance_commit(std::min(index, follower->matched));
}

}  // namespace pawl::raft
