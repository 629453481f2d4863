#include "core/node/group/awaiting.h"

#include <utility>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

void Awaiting::add(Instant until, machine::LockNews news, Kept kept) {
  by_news_.emplace(news, next_);
  waiting_.emplace_hint(waiting_.end(), next_++, Place{until, std::move(news), std::move(kept)});
}

std::vector<Awaiting::Kept> Awaiting::take(const machine::LockNews& news, LogIndex applied) {
  std::vector<Kept> taken;
  for (auto [at, end] = by_news_.equal_range(news); at != end;) {
    const auto place = waiting_.find(at->second);
    const bool is_old = applied <= place->second.kept.as_of;
    PAWL_SOMETIMES("node.news-are-older-than-who-waits-for-them", is_old);
    if (!is_old) taken.push_back(std::move(waiting_.extract(place).mapped().kept));
    at = is_old ? std::next(at) : by_news_.erase(at);
  }
  return taken;
}

std::vector<Awaiting::Kept> Awaiting::take_due(Instant now) {
  if (next_deadline() > now) return {};
  const machine::LockNews news = waiting_.begin()->second.news;
  return take(news, LogIndex{UINT64_MAX});
}

std::vector<Awaiting::Kept> Awaiting::take_all() {
  std::vector<Kept> taken;
  taken.reserve(count());
  for (auto& [order, place] : std::exchange(waiting_, {})) taken.push_back(std::move(place.kept));
  by_news_.clear();
  return taken;
}

/// Of a leader, behind its read barrier.
void Group::answer_query(WaitingQuery query, Work& work) {
  const Instant now = work.now.monotonic;
  machine::Outcome outcome = look(query.query, now);
  auto news = machine::StateMachine::awaited(query.query, outcome);
  const Waiter& waiter = query.waiter;
  if (!news || is_retiring_) return answer(waiter, std::move(outcome), work);
  PAWL_SOMETIMES("node.leader-keeps-who-waits-at-a-bystander", raft_.members().is_bystander(waiter.peer));
  if (waiter.peer == kNobody || raft_.members().is_bystander(waiter.peer)) {
    return awaiting_.add(now + options_.await_max, *std::move(news),
                         {waiter, std::move(query.query), std::move(outcome), applied_});
  }
  awaited_elsewhere_until_ = now + options_.await_max * 2;
  work.mail_to(waiter.peer)
      .emplace_back(std::in_place_type<ForwardedOutcome>, waiter.forwarded_id, waiter.forwarded_life,
                    std::move(outcome), applied_);
}

void Group::take(ForwardedOutcome& told, Work& work) {
  if (!raft_.is_hollow() && forwarded_out_.puts_off(told)) {
    work.is_put_off = true;
    return;
  }
  const auto asker = forwarded_out_.finish(told);
  if (!asker) return;
  const auto* query = std::get_if<machine::Query>(&asker->content);
  // No log is so long, whatever its leader says.
  const bool may_wait = query != nullptr && machine::may_wait(*query) && told.as_of > LogIndex{} &&
                        told.as_of.value <= kNumberMax;
  if (may_wait) {
    // What is applied here may be newer than the leader's word.
    PAWL_SOMETIMES("node.follower-is-behind-what-it-is-told-of-a-lock", applied_ < told.as_of);
    if (has_applied(told.as_of.next())) told.outcome = look(*query, work.now.monotonic);
    if (auto news = machine::StateMachine::awaited(*query, told.outcome)) {
      PAWL_SOMETIMES("node.follower-keeps-who-waits-for-a-lock");
      return awaiting_.add(work.now.monotonic + options_.await_max, *std::move(news),
                           {Waiter{.client = asker->client}, *query, std::move(told.outcome), told.as_of});
    }
  }
  answer(Waiter{.client = asker->client}, std::move(told.outcome), work);
}

void Group::answer_awaiting(Work& work) {
  const Instant now = work.now.monotonic;
  for (const machine::LockNews& news : machine_.take_lock_news()) {
    // Followers would learn with the next heartbeat that it is committed.
    if (raft_.is_leader() && now < awaited_elsewhere_until_) has_news_ = true;
    std::vector<Awaiting::Kept> kept = awaiting_.take(news, applied_);
    PAWL_SOMETIMES("node.tells-who-waits-that-its-turn-has-come", news.token != 0 && !kept.empty());
    PAWL_SOMETIMES("node.tells-who-watches-that-another-holds-the-lock", news.token == 0 && !kept.empty());
    answer_kept(std::move(kept), work);
  }
  if (is_retiring_) answer_kept(awaiting_.take_all(), work);
  while (awaiting_.next_deadline() <= now) {
    PAWL_SOMETIMES("node.tells-who-waits-that-it-still-waits");
    answer_kept(awaiting_.take_due(now), work);
  }
}

/// Whatever the answer is by now, it is that of a state which was committed since they asked.
void Group::answer_kept(std::vector<Awaiting::Kept> kept, Work& work) {
  for (Awaiting::Kept& it : kept) {
    if (has_applied(it.as_of)) it.outcome = look(it.query, work.now.monotonic);
    answer(it.waiter, std::move(it.outcome), work);
  }
}

}  // namespace pawl::node
