// Between two leaders: who asks any node during a hand-over, or wants to be brought to a leader that has just
// died, waits for the next one instead of failing.

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {
namespace {

/// Each step looks at all of them. More clients than this are refused.
constexpr std::size_t kHeldMax = 10'000;

}  // namespace

/// A hand-over is under way, for whatever reason: the next leader speaks in some milliseconds.
void Group::expect_next_leader(const raft::Message& message, Instant now) {
  const auto* vote = std::get_if<raft::VoteRequest>(&message);
  const bool is_hand_over = std::holds_alternative<raft::CampaignNow>(message) ||
                            (vote != nullptr && vote->urgency == raft::Urgency::LeadershipTransfer);
  if (is_hand_over) held_until_ = now + options_.raft.election_timeout * 2;
}

/// Whether leadership is just on its way from one node to another.
bool Group::is_between_leaders(const raft::Status& status, Instant now) const {
  if (now >= held_until_ || is_retiring_) return false;
  return status.is_handing_over || status.leader == kNobody || status.term == holds_on_in_;
}

bool Group::has_just_lost_its_leader(const raft::Status& status, Instant now) const {
  return now < leaderless_until_ && !is_retiring_ && status.leader == kNobody;
}

/// Whether something that went to an earlier leader may have to go to this one. Nothing must overtake it.
bool Group::may_ask_again(const raft::Status& status) const {
  return forwarded_out_.has_any_before(status.term) && status.leader != kNobody && !raft_.is_hollow() &&
         !is_retiring_;
}

bool Group::keeps_waiting(const raft::Status& status, Instant now) const {
  return is_between_leaders(status, now) || has_just_lost_its_leader(status, now) || may_ask_again(status);
}

/// When those who are held or ask again are to be looked at, though nothing else happens.
Instant Group::wake_for_the_held(Instant now) const {
  const Instant at_once = now + microseconds(1);
  if (forwarded_out_.has_any_before(applied_term_)) return at_once;
  if (held_.empty()) return kNever;
  if (!keeps_waiting(raft_.status(), now)) return at_once;
  if (held_until_ > now) return held_until_;
  return leaderless_until_ > now ? leaderless_until_ : forwarded_out_.next_deadline();
}

void Group::take_held(Work& work) {
  if (held_.empty()) return;
  // Who forwarded it will take it for lost, and bring it again.
  std::erase_if(held_, [&](const Arrival& it) {
    if (it.waiter.peer == kNobody || it.term == raft_.term()) return false;
    PAWL_SOMETIMES("node.forwarded-request-was-held-beyond-its-term");
    refuse(it.waiter, ErrorCode::NotLeader, "the leader changed; try again", work);
    return true;
  });
  std::ranges::move(work.arrivals, std::back_inserter(held_));
  work.arrivals = std::exchange(held_, {});
  held_bytes_ = 0;
}

/// Queries are still answered by who leads, unless it is parting. Who goes from node to node by itself finds
/// the next leader sooner so; the others wait for it here.
void Group::hold_back(const raft::Status& status, Work& work) {
  std::vector<Arrival> arrivals = std::exchange(work.arrivals, {});
  const bool holds_all = is_between_leaders(status, work.now.monotonic);
  for (Arrival& arrival : arrivals) {
    const auto* request = std::get_if<machine::Request>(&arrival.content);
    const bool is_answered = request == nullptr && status.role == raft::Role::Leader && !parting_;
    const bool has_place = holds_all || held_.size() < kHeldMax;
    // Who has no place must not overtake, either.
    const bool waits = holds_all || (arrival.when_not_leader != WhenNotLeader::Refuse &&
                                     (has_place || may_ask_again(status)));
    if (is_answered || !waits) {
      work.arrivals.push_back(std::move(arrival));
      continue;
    }
    const std::uint64_t bytes = bytes_of(arrival.content);
    if (!has_place || waiting_.count() + awaiting_.count() + held_.size() >= options_.waiting_count_max ||
        waiting_.bytes() + held_bytes_ + bytes > options_.waiting_bytes_max) {
      ++work.refused;
      refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later", work);
      continue;
    }
    PAWL_SOMETIMES("node.holds-a-request-until-another-leads");
    PAWL_SOMETIMES("node.holds-a-request-behind-one-that-may-go-again", may_ask_again(status));
    held_bytes_ += bytes;
    held_.push_back(std::move(arrival));
  }
}

}  // namespace pawl::node
