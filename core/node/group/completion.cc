// How those who wait get their answers: from the state machine when their entry is applied or their barrier
// confirmed, or word that the leadership they waited on is lost.

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

void Group::apply_committed(const std::vector<raft::Entry>& committed, Work& work) {
  std::vector<machine::Outcome> outcomes;
  for (const raft::Entry& entry : committed) {
    PAWL_CHECK(entry.index == applied_.next());
    outcomes.clear();
    if (entry.command != nullptr) {
      PAWL_CHECK(entry.command->now >= applied_time_);
      applied_time_ = entry.command->now;
      applied_stamp_ = {entry.term, entry.index};
      outcomes.reserve(entry.command->requests.size());
      machine_.apply(context_of(entry.index, *entry.command), entry.command->requests, outcomes);
      PAWL_CHECK(outcomes.size() == entry.command->requests.size());
      work.effects.events.push_back(Applied{entry.index, entry.command->requests.size()});
    }
    PAWL_SOMETIMES("node.applies-a-no-op", entry.command == nullptr);
    PAWL_SOMETIMES("node.applies-what-another-node-proposed", !waiting_.has_entries());
    applied_ = entry.index;
    // Those who forwarded to the last leader wait to hear that an entry of this one is committed.
    if (std::exchange(applied_term_, entry.term) != entry.term && raft_.is_leader()) has_news_ = true;
    if (unwritten_bytes_ == 0) unwritten_since_ = work.now.monotonic;
    unwritten_bytes_ += std::max<std::uint64_t>(entry.bytes, kEntryBytesLeast);
    // Before anything is answered from a state that may be the wrong one.
    if (agreement_.is_due(applied_)) tell_state(work);
    if (entry.command != nullptr) answer_forwarded(*entry.command, outcomes, work);
    answer_entry(entry, outcomes, work);
  }
}

void Group::answer_entry(const raft::Entry& entry, std::vector<machine::Outcome>& outcomes, Work& work) {
  for (WaitingEntry& waiting : waiting_.take_entries_to(entry.index)) {
    if (waiting.index == entry.index && waiting.term == entry.term) {
      PAWL_CHECK(waiting.waiters.size() == outcomes.size());
      // They mostly came one way.
      const NodeId peer = waiting.waiters.front().peer;
      peer == kNobody ? work.effects.reply.reserve(outcomes.size())
                      : work.mail_to(peer).reserve(outcomes.size());
      for (std::size_t i = 0; i < outcomes.size(); ++i)
        answer(waiting.waiters[i], std::move(outcomes[i]), work);
    } else {
      for (const Waiter& waiter : waiting.waiters) {
        refuse(waiter, ErrorCode::LeadershipLost, "the leader changed; the request may have taken effect",
               work);
      }
    }
  }
}

void Group::answer_reads(const std::vector<raft::ReadReady>& ready, Work& work) {
  for (const raft::ReadReady& read : ready) {
    PAWL_CHECK(applied_ >= read.index);
    for (WaitingReads& reads : waiting_.take_reads_to(read.ticket)) {
      for (WaitingQuery& query : reads.queries) answer_query(std::move(query), work);
    }
  }
}

void Group::drop_lost_waiters(Work& work) {
  if (!waiting_.has_entries() && !waiting_.has_reads()) return;
  if (raft_.is_leader() && raft_.term() == waiting_term_) return;
  PAWL_SOMETIMES("node.loses-the-lead-while-requests-wait", waiting_.has_entries());
  PAWL_SOMETIMES("node.loses-the-lead-while-queries-wait", waiting_.has_reads());
  for (const WaitingEntry& entry : waiting_.take_all_entries()) {
    for (const Waiter& waiter : entry.waiters) {
      refuse(waiter, ErrorCode::LeadershipLost, "the leader changed; the request may have taken effect",
             work);
    }
  }
  for (const WaitingReads& reads : waiting_.take_all_reads()) {
    for (const WaitingQuery& query : reads.queries) {
      refuse(query.waiter, ErrorCode::NotLeader, "the leader changed; try again", work);
    }
  }
}

void Group::tell_state(Work& work) {
  const StateDigest own{.index = applied_, .digest = machine_.digest()};
  for (const NodeId member : raft_.members().voters)
    if (member != options_.raft.self) work.mail_to(member).emplace_back(own);
  compare_state(options_.raft.self, own, work);
}

void Group::compare_state(NodeId node, const StateDigest& state, Work& work) {
  const auto differs = agreement_.takes(node, state, raft_.members().voters);
  if (!differs) return;
  work.effects.events.emplace_back(*differs);
  if (!differs->is_outvoted) return;
  is_outvoted_ = true;
  is_retiring_ = true;
}

void Group::answer(const Waiter& waiter, machine::Outcome&& outcome, Work& work) {
  if (is_outvoted_) {
    outcome = std::unexpected(Error{ErrorCode::LeadershipLost,
                                    "this node's state has diverged from the other replicas, so it is "
                                    "stopping; the request may have taken effect"});
  }
  if (waiter.peer != kNobody) {
    PAWL_SOMETIMES("node.answers-a-node-that-forwarded");
    PAWL_SOMETIMES("node.refuses-a-node-that-forwarded", !outcome);
    work.mail_to(waiter.peer)
        .emplace_back(std::in_place_type<ForwardedOutcome>, waiter.forwarded_id, waiter.forwarded_life,
                      std::move(outcome));
    return;
  }
  const bool wants_hint = !outcome && outcome.error().code == ErrorCode::NotLeader;
  const NodeId leader = wants_hint ? raft_.leader() : kNobody;
  work.effects.reply.emplace_back(waiter.client, std::move(outcome), leader);
}

void Group::refuse(const Waiter& waiter, ErrorCode code, std::string detail, Work& work) {
  answer(waiter, std::unexpected(Error{code, std::move(detail)}), work);
}

}  // namespace pawl::node
