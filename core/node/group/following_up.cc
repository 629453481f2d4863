// What becomes of a forwarded request whose leader does not answer it: this node finds it in its own log, or
// knows from there that it was not done and asks the next leader (forwarding.h). Who stands by has no log,
// and can only say that it may have been done.

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

/// For the election, and for the first entry of who wins it.
Duration Group::patience_for_the_log() const {
  return raft_.is_hollow() ? Duration{} : options_.raft.election_timeout * 2;
}

/// Mostly the leader's answers have come with the word that the entry is committed.
void Group::answer_forwarded(const Command& command, std::vector<machine::Outcome>& outcomes, Work& work) {
  for (const Origin& origin : command.origins) {
    if (origin.node != options_.raft.self || origin.life != options_.life) continue;
    forwarded_out_.note_done(origin.first_id + origin.count - 1);
    for (std::uint32_t i = 0; i < origin.count && forwarded_out_.waiting_count() > 0; ++i) {
      if (!forwarded_out_.waits_for(origin.first_id + i)) continue;
      PAWL_SOMETIMES("node.forwarded-request-is-found-in-the-log");
      ForwardedOutcome found{origin.first_id + i, options_.life, std::move(outcomes[origin.position + i])};
      take(found, work);
    }
  }
}

/// In front of all who came since.
void Group::ask_again(Work& work) {
  std::vector<Arrival> again;
  for (ForwardedOut::Unanswered& it : forwarded_out_.take_all_before(applied_term_, work.now.monotonic)) {
    if (it.known != ForwardedOut::Known::MayGoAgain) {
      give_up(it, work);
      continue;
    }
    PAWL_SOMETIMES("node.forwarded-request-goes-again", std::holds_alternative<machine::Request>(it.content));
    PAWL_SOMETIMES("node.forwarded-query-goes-again", std::holds_alternative<machine::Query>(it.content));
    PAWL_SOMETIMES("node.forwarded-request-is-done-by-who-brought-it", raft_.is_leader());
    again.emplace_back(Waiter{.client = it.client}, std::move(it.content), WhenNotLeader::Forward, Term{},
                       it.since, it.client_deadline);
  }
  held_.insert(held_.begin(), std::make_move_iterator(again.begin()), std::make_move_iterator(again.end()));
}

void Group::give_up(const ForwardedOut::Unanswered& forwarded, Work& work) {
  using Known = ForwardedOut::Known;
  const Waiter waiter{.client = forwarded.client};
  const bool is_query = std::holds_alternative<machine::Query>(forwarded.content);
  if (forwarded.known == Known::Nothing) {
    PAWL_SOMETIMES("node.forwarded-request-times-out");
    refuse(waiter, ErrorCode::TimedOut, "the leader did not respond in time; a write may have taken effect",
           work);
  } else if (forwarded.known == Known::NotDone || is_query) {
    PAWL_SOMETIMES("node.forwarded-query-loses-its-leader", is_query);
    refuse(waiter, ErrorCode::NotLeader, "the leader is unreachable; try again", work);
  } else {
    PAWL_SOMETIMES("node.forwarded-request-loses-its-leader");
    refuse(waiter, ErrorCode::LeadershipLost, "the leader is unreachable; the request may have taken effect",
           work);
  }
}

}  // namespace pawl::node
