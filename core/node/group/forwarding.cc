#include "core/node/group/forwarding.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/responses.h"
#include "core/machine/store/ephemeral.h"

namespace pawl::node {
namespace {

using Known = ForwardedOut::Known;

/// A ticket can stand for any response.
bool fits(const Ask& content, const machine::Answer& answer) {
  return commit::reply_as<commit::Queued>(answer) != nullptr ||
         std::visit([&](const auto& it) { return machine::fits(it, answer); }, content);
}

}  // namespace

ForwardedRequest ForwardedOut::begin(Instant now, Instant since, ClientRef client, NodeId leader, Term term,
                                     Ask&& content, Instant client_deadline) {
  const std::uint64_t id = next_id();
  ++waiting_count_;
  waiting_bytes_ += bytes_of(content);
  waiting_.emplace_back(
      Waiting{{client, content, since, Known::Nothing, client_deadline, term}, leader, now + timeout_});
  return ForwardedRequest{.id = id, .life = life_, .term = term, .content = std::move(content)};
}

std::optional<ForwardedOut::Unanswered> ForwardedOut::finish(const ForwardedOutcome& outcome) {
  if (outcome.life != life_) {
    PAWL_SOMETIMES("node.forwarded-answer-is-of-an-earlier-life");
    return std::nullopt;
  }
  if (!waits_for(outcome.id)) {
    PAWL_SOMETIMES("node.forwarded-answer-comes-late-or-again");
    return std::nullopt;
  }
  std::optional<Waiting>& place = waiting_[outcome.id - first_id_];
  // Who waits is told nothing rather than something else.
  const bool is_fitting = !outcome.outcome || fits(place->who.content, *outcome.outcome);
  PAWL_SOMETIMES("node.forwarded-answer-is-of-another-request", !is_fitting);
  if (!is_fitting) return std::nullopt;
  PAWL_SOMETIMES("node.forwarded-answer-arrives");
  // A renewal may be done without an entry.
  if (outcome.outcome && std::holds_alternative<machine::Request>(place->who.content)) note_done(outcome.id);
  return take(place);
}

bool ForwardedOut::puts_off(const ForwardedOutcome& outcome) {
  if (outcome.outcome || outcome.life != life_ || !waits_for(outcome.id)) return false;
  const ErrorCode code = outcome.outcome.error().code;
  const bool is_refused = code == ErrorCode::NotLeader || code == ErrorCode::ShuttingDown;
  if (!is_refused && code != ErrorCode::LeadershipLost) return false;
  PAWL_SOMETIMES("node.forwarded-request-comes-too-late-for-its-leader", is_refused);
  PAWL_SOMETIMES("node.forwarded-request-is-given-up-by-its-leader", !is_refused);
  waiting_[outcome.id - first_id_]->who.known = is_refused ? Known::NotDone : Known::LeaderIsGone;
  return true;
}

ForwardedOut::Unanswered ForwardedOut::take(std::optional<Waiting>& place) {
  Unanswered who = std::move(place->who);
  place.reset();
  --waiting_count_;
  waiting_bytes_ -= bytes_of(who.content);
  for (; !waiting_.empty() && !waiting_.front(); ++first_id_) waiting_.pop_front();
  return who;
}

std::vector<ForwardedOut::Unanswered> ForwardedOut::take_expired(Instant now) {
  std::vector<Unanswered> expired;
  while (next_deadline() <= now) expired.push_back(take(waiting_.front()));
  return expired;
}

void ForwardedOut::hasten(Instant until) {
  PAWL_SOMETIMES("node.forwarded-request-outlives-its-leadership", !waiting_.empty());
  for (std::optional<Waiting>& waiting : waiting_)
    if (waiting) waiting->deadline = std::min(waiting->deadline, until);
}

void ForwardedOut::miss(NodeId leader, Instant until) {
  // Who stands in front of them asked an even earlier one.
  bool is_lost = false;
  for (std::optional<Waiting>& waiting : std::views::reverse(waiting_)) {
    is_lost = is_lost || (waiting && waiting->leader == leader);
    if (!is_lost || !waiting) continue;
    waiting->deadline = std::min(waiting->deadline, until);
    waiting->who.known = std::max(waiting->who.known, Known::LeaderIsGone);
  }
}

std::vector<ForwardedOut::Unanswered> ForwardedOut::take_all_before(Term term, Instant now) {
  std::vector<Unanswered> all;
  while (has_any_before(term)) {
    const std::uint64_t id = first_id_;
    Unanswered& it = all.emplace_back(take(waiting_.front()));
    if (std::holds_alternative<machine::Query>(it.content)) {
      it.known = Known::MayGoAgain;
    } else if (it.known != Known::NotDone && store::is_ephemeral(std::get<machine::Request>(it.content))) {
      // No log has it, but it may have run and been read.
      PAWL_SOMETIMES("ephemeral.forwarded-write-loses-its-leader");
      it.known = Known::LeaderIsGone;
    } else if (id < first_traced_) {
      PAWL_SOMETIMES("node.forwarded-request-may-be-in-a-state");
      it.known = std::max(it.known, Known::LeaderIsGone);
    } else {
      // Changes of one connection take effect in their order, or not at all.
      PAWL_SOMETIMES("node.forwarded-request-was-overtaken", id < newest_done_);
      it.known = id < newest_done_ ? Known::NotDone : Known::MayGoAgain;
    }
    if (now >= it.since + timeout_) it.known = std::min(it.known, Known::NotDone);
  }
  return all;
}

bool ForwardedIn::accept(Term term, NodeId from, const ForwardedRequest& request) {
  if (term != term_) {
    term_ = term;
    seen_.clear();
    most_ids_ = 0;
  }
  if (request.term != term) {
    PAWL_SOMETIMES("node.forwarded-request-is-for-another-term");
    return false;
  }
  // No life of a node numbers so many.
  if (request.id > kNumberMax) return false;
  std::deque<std::uint64_t>& ids = seen_[Sender{from, request.life}];
  const bool is_newest = ids.empty() || request.id > ids.back();
  if (!is_newest && request.id + ids_max_ <= ids.back()) {
    PAWL_SOMETIMES("node.forwarded-request-is-too-old-to-tell");
    return false;
  }
  const auto place = is_newest ? ids.end() : std::ranges::lower_bound(ids, request.id);
  if (!is_newest && *place == request.id) {
    PAWL_SOMETIMES("node.forwarded-request-comes-again");
    return false;
  }
  ids.insert(place, request.id);
  PAWL_SOMETIMES("node.forwarded-request-overtakes-another", !is_newest);
  PAWL_SOMETIMES("node.forwarded-ids-are-forgotten", ids.front() + ids_max_ <= ids.back());
  while (ids.front() + ids_max_ <= ids.back()) ids.pop_front();
  most_ids_ = std::max<std::uint64_t>(most_ids_, ids.size());
  return true;
}

}  // namespace pawl::node
