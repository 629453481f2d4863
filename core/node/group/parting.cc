#include "core/node/group/parting.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

void Group::hand_over(NodeId successor, const Liveness* liveness, Work& work) {
  const bool can = successor == kNobody ? raft_.is_leader() && !raft_.status().is_handing_over
                                        : raft_.refusal_of_successor(successor).empty();
  if (!can || parting_) return;
  const Instant now = work.now.monotonic;
  const Duration timeout = options_.raft.election_timeout;
  Parting parting{.successor = successor, .term = raft_.term(), .until = now + timeout};
  for (const raft::Progress& follower : raft_.followers())
    if (now < follower.heard_at + timeout) parting.awaited.push_back(follower.node());
  for (const raft::Bystander& it : raft_.bystanders())
    if (liveness != nullptr && liveness->is_alive(it.node)) parting.awaited.push_back(it.node);
  for (const NodeId node : parting.awaited) work.mail_to(node).emplace_back(HoldOn{parting.term});
  parting_ = std::move(parting);
}

void Group::take(HoldOn word, NodeId from, Work& work) {
  if (word.term != raft_.term()) return;
  if (parting_) std::erase(parting_->awaited, from);
  if (raft_.is_leader() || raft_.leader() != from) return;
  hold_on(work.now.monotonic);
  work.mail_to(from).emplace_back(word);
}

/// For as long as a parting and the election behind it may take.
void Group::hold_on(Instant now) {
  holds_on_in_ = raft_.term();
  held_until_ = now + options_.raft.election_timeout * 3;
}

/// Before the step's requests are admitted.
void Group::go_on_parting(const Work& work) {
  using Stage = Parting::Stage;
  const Instant now = work.now.monotonic;
  const bool leads = raft_.is_leader() && raft_.term() == parting_->term;
  const bool is_late = now >= parting_->until;
  // Those came in front of the word of who sent them.
  const auto is_forwarded = [](const Arrival& it) { return it.waiter.peer != kNobody; };
  const bool are_all_here = parting_->awaited.empty() && std::ranges::none_of(work.arrivals, is_forwarded);
  if (leads && parting_->stage == Stage::AwaitsOthers && (are_all_here || is_late)) {
    PAWL_SOMETIMES("node.hands-over-without-the-word-of-all", !are_all_here);
    parting_->stage = Stage::AwaitsAnswers;
    hold_on(now);
  }
  if (leads && parting_->stage == Stage::AwaitsAnswers && (waiting_.count() == 0 || is_late)) {
    parting_->stage = Stage::HandsOver;
    hold_on(now);
    if (parting_->successor == kNobody) {
      raft_.transfer_leadership(now);
    } else {
      raft_.transfer_leadership_to(now, parting_->successor);
    }
  }
  if (leads && (parting_->stage != Stage::HandsOver || raft_.status().is_handing_over)) return;
  parting_.reset();
  holds_on_in_ = {};
}

Instant Group::wake_for_parting(Instant now) const {
  if (!parting_ || parting_->stage == Parting::Stage::HandsOver) return kNever;
  const bool can_go_on =
      parting_->stage == Parting::Stage::AwaitsOthers ? parting_->awaited.empty() : waiting_.count() == 0;
  return can_go_on ? now + microseconds(1) : parting_->until;
}

}  // namespace pawl::node
