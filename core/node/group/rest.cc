#include "core/node/group/rest.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

/// Before anything else in a step: the group goes on as if the heartbeats that were spared had come.
void Group::count_pulses(Instant now, const Liveness& liveness) {
  if (!raft_.is_leader())
    return raft_.heard_otherwise(now, raft_.leader(), liveness.heard_at(raft_.leader()));
  for (const raft::Progress& follower : raft_.followers())
    raft_.heard_otherwise(now, follower.node(), liveness.heard_at(follower.node()));
}

void Group::take(const Rest& rest, NodeId from) {
  if (raft_.is_leader() && raft_.term() == rest.term) return wake_up();
  const bool is_followed = raft_.leader() == from && raft_.term() == rest.term && !raft_.is_leader();
  PAWL_SOMETIMES("node.word-to-rest-is-of-another-leadership", !is_followed);
  const bool has_all = raft_.status().commit == rest.last && raft_.last_index() == rest.last;
  if (!is_followed || (!has_all && !raft_.is_hollow())) return;
  rests_ = true;
  leaders_life_ = rest.life;
}

/// Who says anything but that it has the log does not rest, or does not know that the others do.
void Group::wake_for(const raft::Message& message, NodeId from, Work& work) {
  const bool is_content =
      std::holds_alternative<raft::AppendReply>(message) || std::holds_alternative<raft::StandingBy>(message);
  if (is_content && raft_.is_leader()) return;
  PAWL_SOMETIMES("node.group-is-woken-by-a-candidate",
                 rests_ && std::holds_alternative<raft::VoteRequest>(message));
  // Else it would wait for heartbeats in vain, and campaign against a leader that is there.
  if (rests_ && !raft_.is_leader() && raft_.leader() != kNobody && from != raft_.leader()) {
    PAWL_SOMETIMES("node.follower-tells-its-leader-that-it-is-awake");
    work.mail_to(raft_.leader())
        .emplace_back(Rest{.term = raft_.term(), .last = raft_.last_index(), .life = leaders_life_});
  }
  if (!raft_.is_silent() && from == raft_.leader())
    ask_at_ = work.now.monotonic + options_.raft.election_timeout;
  wake_up();
}

/// A voter that hears nothing campaigns, and that wakes a leader which rests. Who has no vote must say so.
void Group::call_the_leader(const Work& work) {
  const auto [leader, term] = followed_;
  if (raft_.is_silent() || raft_.status().election_at != kNever || leader == kNobody ||
      leader == options_.raft.self)
    return;
  if (work.now.monotonic >= ask_at_) {
    PAWL_SOMETIMES("node.who-has-no-vote-calls-its-leader");
    ask_at_ = work.now.monotonic + options_.raft.election_timeout;
    mail_to(leader, work.effects.send)
        .emplace_back(Rest{.term = term, .last = raft_.last_index(), .life = leaders_life_});
  }
  work.effects.wake_at = std::min(work.effects.wake_at, ask_at_);
}

void Group::wake_up() {
  rests_ = false;
  roll_.reset();
}

void Group::go_to_rest(const Work& work, const Liveness& liveness) {
  if (!raft_.is_leader()) {
    const bool is_led = liveness.is_alive(raft_.leader(), leaders_life_);
    PAWL_SOMETIMES("node.group-is-woken-its-leader-is-missed", rests_ && !is_led);
    if (roll_ || !is_led) wake_up();
    if (!rests_) call_the_leader(work);
    return;
  }
  if (!is_idle(work.now.monotonic, liveness)) {
    PAWL_SOMETIMES("node.group-is-woken-by-work", rests_);
    return wake_up();
  }
  if (!roll_) roll_ = raft_.call_roll();
  const auto has_heard = [&](NodeId node, ReadSeq acked) {
    return acked >= *roll_ || !liveness.is_alive(node);
  };
  rests_ = std::ranges::all_of(raft_.followers(),
                               [&](const auto& it) { return has_heard(it.node(), it.read_acked); }) &&
           std::ranges::all_of(raft_.bystanders(),
                               [&](const auto& it) { return has_heard(it.node, it.read_acked); });
  PAWL_SOMETIMES("node.group-rests", rests_);
}

/// Of a leader: nobody wants anything, and all who are there, who are enough to elect it, have all.
bool Group::is_idle(Instant now, const Liveness& liveness) const {
  if (now < busy_until_ || is_retiring_ || count_waiting() > 0 || machine_.locks().count() > 0) return false;
  const raft::Status status = raft_.status();
  if (applied_ != status.last || status.durable != status.last || status.is_handing_over || parting_)
    return false;
  if (raft_.members().is_joint() || !liveness.has_quorum(raft_.members(), options_.raft.self)) return false;
  return std::ranges::all_of(raft_.followers(), [&](const raft::Progress& follower) {
    // What is kept for one that died while it took the state must go first.
    return follower.match() == status.last || (!liveness.is_alive(follower.node()) && !follower.spared_until);
  });
}

}  // namespace pawl::node
