#include "core/raft/invariants.h"

#include <algorithm>

namespace pawl::raft {

namespace {

using Fact = std::optional<std::string_view>;

/// What several rules ask for. This is looked at after every simulated step.
struct Present {
  explicit Present(const Raft& looked_at)
      : raft(looked_at),
        now(looked_at.status()),
        last_term(looked_at.term_at(now.last)),
        commit_term(looked_at.term_at(now.commit)) {}
  const Raft& raft;
  Status now;
  std::optional<Term> last_term;
  std::optional<Term> commit_term;
};

Fact broken_order(const Status& now) {
  // A log that begins anew has nothing durable until that is written.
  if (now.base.index > now.durable && now.durable != LogIndex{}) return "The base of the log is durable.";
  if (now.durable > now.last) return "What is durable is in the log.";
  if (now.base.index > now.commit) return "Only committed entries are compacted.";
  if (now.commit > now.last) return "What is committed is in the log.";
  return std::nullopt;
}

Fact broken_terms(const Present& present) {
  const Status& now = present.now;
  if (!present.last_term || !present.commit_term)
    return "The terms of the last and the committed entry are known.";
  if (*present.last_term > now.term) return "No entry is of a later term than the node.";
  if (now.last > now.base.index && *present.raft.term_at(now.last.previous()) > *present.last_term)
    return "Terms never decrease along the log.";
  return std::nullopt;
}

Fact broken_role(const Present& present) {
  const Status& now = present.now;
  const NodeId self = present.raft.options().self;
  switch (now.role) {
    case Role::Follower:
      if (now.leader == self) return "A follower does not follow itself.";
      break;
    case Role::PreCandidate:
      if (now.leader != kNobody) return "A candidate knows no leader.";
      break;
    case Role::Candidate:
      if (now.leader != kNobody) return "A candidate knows no leader.";
      if (now.voted_for != self) return "A candidate voted for itself.";
      break;
    case Role::Leader:
      if (now.leader != self) return "A leader knows that it leads.";
      if (now.voted_for != self) return "A leader voted for itself.";
      if (now.election_at != kNever) return "A leader does not wait for an election.";
      if (present.last_term != now.term) return "A leader's log ends with an entry of its own term.";
      break;
  }
  if (now.role != Role::Leader && now.election_at == kNever && !present.raft.is_silent() &&
      present.raft.members().is_voter(self))
    return "A voter that does not lead will campaign one day.";
  return std::nullopt;
}

Fact broken_progress(const Raft& raft, const Status& now) {
  for (const Progress& it : raft.followers()) {
    if (it.match() >= it.next()) return "What matches need not be sent again.";
    if (it.match() > now.last) return "Nobody matches what the leader does not have.";
    if (it.next() > now.last.next()) return "Nothing was sent that the leader does not have.";
    if (it.next() <= now.base.index) return "A leader still has what it will send next.";
    if (it.read_acked > it.read_sent) return "Nobody confirms a read barrier that was not sent.";
  }
  return std::nullopt;
}

/// Raft thesis 3.6.2: whatever a leader committed in its own term, a quorum holds durably.
Fact broken_commitment(const Raft& raft, const Status& now) {
  if (raft.term_at(now.commit) != now.term) return std::nullopt;
  // What was committed before a change was counted by those who belonged to the group then.
  if (raft.members_since() > now.commit) return std::nullopt;
  const auto holds = [&, followers = raft.followers()](NodeId node) {
    for (const Progress& it : followers)
      if (it.node() == node) return it.once_held() >= now.commit;
    return node == raft.options().self && now.durable >= now.commit;
  };
  // Not by quorum.h: a mistake there must not blind who looks for it.
  for (const std::vector<NodeId>* half : {&raft.members().voters, &raft.members().outgoing}) {
    if (!half->empty() && 2 * std::ranges::count_if(*half, holds) <= std::ssize(*half))
      return "A quorum holds durably what the leader committed in its term.";
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string_view> broken_invariant(const Raft& raft) {
  const Present present(raft);
  if (const Fact fact = broken_order(present.now)) return fact;
  if (const Fact fact = broken_terms(present)) return fact;
  if (const Fact fact = broken_role(present)) return fact;
  return broken_leading(raft, present.now);
}

std::optional<std::string_view> broken_leading(const Raft& raft, const Status& now) {
  if (now.role != Role::Leader) return std::nullopt;
  if (const Fact fact = broken_progress(raft, now)) return fact;
  return broken_commitment(raft, now);
}

std::optional<std::string_view> broken_transition(const Status& before, const Status& after) {
  if (after.term < before.term) return "The term never goes back.";
  if (after.commit < before.commit) return "The commit index never goes back.";
  if (after.base.index < before.base.index) return "The base of the log never goes back.";
  if (after.last < before.commit) return "Committed entries are never removed.";
  if (after.term > before.term) return std::nullopt;
  if (before.voted_for != kNobody && after.voted_for != before.voted_for)
    return "A vote is given once in a term.";
  if (before.leader != kNobody && after.leader != kNobody && after.leader != before.leader)
    return "A term has one leader.";
  if (before.role == Role::Leader && after.role == Role::Leader && after.last < before.last)
    return "A leader only appends to its log.";
  if (after.role == Role::Leader && before.role != Role::Leader && before.role != Role::Candidate)
    return "Only a candidate becomes the leader of its term.";
  return std::nullopt;
}

}  // namespace pawl::raft
