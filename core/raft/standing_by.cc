// Bystanders: nodes that must know who leads and who belongs to the group, and keep nothing of it. The thesis
// has none. They get no entries; each heartbeat tells them where the leader has committed.
//
// One that was a member drops its log and its state, and keeps a *hollow* log: no entries, and a base. That
// base is committed and lies behind all that it had. So whoever still counts on its vote by older members
// gets none for a log that it would have refused before (Raft thesis 3.6.1), and with term and vote nothing
// is lost of what it promised. A log is hollow if the members at its base say that its node stands by, and no
// other log begins at such a place.
//
//   member --StandBy--> hollow --is a learner again, gets a state from behind its base--> member

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {

// -- the leader --

void Raft::follow_bystanders(Leader& leader) {
  std::vector<Bystander> bystanders;
  for (const NodeId node : members().bystanders) {
    if (node == options_.self || !members().is_bystander(node)) continue;
    const auto known = std::ranges::find(leader.bystanders, node, &Bystander::node);
    bystanders.push_back(known == leader.bystanders.end() ? Bystander{.node = node} : *known);
  }
  leader.bystanders = std::move(bystanders);
}

/// Before its no-op is committed, a leader's commit index may lie behind what they were told by another.
Instant Raft::tell_bystanders_at(const Leader& leader) const {
  return leader.bystanders.empty() || commit_ < leader.no_op ? kNever : leader.tell_at;
}

void Raft::tell_bystanders(Leader& leader) {
  if (now_ < tell_bystanders_at(leader)) return;
  leader.tell_at = now_ + options_.heartbeat_interval;
  const Configuration& settled = memberships_.at(commit_);
  for (const Bystander& it : leader.bystanders) {
    // Until that is committed, the next leader may need all that it has.
    if (!settled.is_bystander(it.node)) continue;
    send(it.node, StandBy{.term = hard_.term,
                          .last = {hard_.term, commit_},
                          .members = settled,
                          .read = leader.reads.newest()});
  }
}

void Raft::on(NodeId from, const StandingBy& reply) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  const ReadSeq read = std::min(reply.read, leader->reads.newest());
  for (Bystander& it : leader->bystanders)
    if (it.node == from) it.read_acked = std::max(it.read_acked, read);
  Progress* follower = leader->find(from);
  if (follower == nullptr) return;
  follower->heard_at = now_;
  follower->read_acked = std::max(follower->read_acked, read);
  confirm_reads(*leader);
  // Who has acknowledged more has a state since.
  if (reply.base == LogIndex{} || reply.base < follower->match()) return;
  // It may be a voter without which nothing is committed, and no state is newer than the commit index.
  advance_commit(memberships_.surely_committed());
  if (follower->snapshot() != nullptr && follower->snapshot()->after >= reply.base) return;
  PAWL_SOMETIMES("raft.who-stood-by-is-sent-the-state");
  follower->lost_entries();
  begin_snapshot(*follower);
  follower->snapshot()->after = reply.base;
}

std::span<const Bystander> Raft::bystanders() const {
  if (const auto* leader = std::get_if<Leader>(&role_)) return leader->bystanders;
  return {};
}

// -- the bystander --

void Raft::on(NodeId from, const StandBy& word, Choices& choices) {
  Follower& follower = follow(from, choices);
  // A word from before it became a member again may come at any time.
  const bool is_newer = word.last > log_.last() && word.last.index > commit_;
  if (is_newer && (!is_hollow() || word.members != members() || !holds_its_promises())) {
    PAWL_SOMETIMES("raft.member-drops-its-log-and-stands-by", !is_hollow());
    begin_log_behind(word.last, word.members);
    follower.matched = follower.acknowledged = {};
    follower.owes_reply = false;
    output_.events.push_back(MembersChanged{.index = word.last.index, .members = word.members});
  }
  if (is_hollow()) say_that_it_stands_by(from, word.read);
}

void Raft::say_that_it_stands_by(NodeId leader, ReadSeq read) {
  send(leader, StandingBy{.term = hard_.term, .base = log_.base().index, .read = read});
}

}  // namespace pawl::raft
