#include "core/node/group/forwarding.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"

namespace pawl::node {
namespace {

template <class Kind, class... All>
constexpr std::uint32_t bit_in(const std::variant<All...>*) {
  std::uint32_t bit = 1;
  std::uint32_t found = 0;
  ((found |= std::is_same_v<Kind, All> ? bit : 0, bit <<= 1U), ...);
  return found;
}

template <class... Kinds>
constexpr std::uint32_t kAnswers = (bit_in<Kinds>(static_cast<const machine::Answer*>(nullptr)) | ...);

/// How many steps or answers there are, and which of them are `Numbers`, as a number that is not negative.
template <class Numbers, class Each>
std::int64_t shape_of(const std::vector<Each>& all) {
  constexpr std::int64_t kPrime = (std::int64_t{1} << 61U) - 1;
  std::int64_t shape = 0;
  for (const Each& each : all) shape = (3 * shape + (std::holds_alternative<Numbers>(each) ? 2 : 1)) % kPrime;
  return shape;
}

}  // namespace

ForwardedOut::Fitting ForwardedOut::fitting(const Ask& content) {
  using namespace machine;
  const auto of_operation = Overloaded{
      [](const SequenceCreate&) { return Fitting{.kinds = kAnswers<Created>}; },
      [](const SequenceReserve& it) { return Fitting{.kinds = kAnswers<Reserved>, .count = it.count}; },
      [](const SequenceDelete&) { return Fitting{.kinds = kAnswers<Deleted>}; },
      [](const SequenceAlter&) { return Fitting{.kinds = kAnswers<Found>}; },
      [](const Transaction& it) {
        return Fitting{.kinds = kAnswers<Transacted>,
                       .count = it.else_steps ? shape_of<SequenceReserve>(*it.else_steps) : -1,
                       .steps = static_cast<std::size_t>(shape_of<SequenceReserve>(it.steps))};
      },
      [](const LockRelease&) { return Fitting{.kinds = kAnswers<Released, Locked>}; },
      [](const auto&) { return Fitting{.kinds = kAnswers<Locked, InLine>}; }};
  const auto of_query =
      Overloaded{[](const SequenceGet&) { return Fitting{.kinds = kAnswers<Found>}; },
                 [](const SequenceList&) { return Fitting{.kinds = kAnswers<Listed>}; },
                 [](const LockList&) { return Fitting{.kinds = kAnswers<LocksListed>}; },
                 [](const LockGet&) { return Fitting{.kinds = kAnswers<Locked>}; },
                 [](const LockAwait&) { return Fitting{.kinds = kAnswers<Locked, InLine>}; }};
  if (const auto* request = std::get_if<Request>(&content))
    return std::visit(of_operation, request->operation);
  return std::visit(of_query, std::get<Query>(content));
}

bool ForwardedOut::fits(const Fitting& wanted, const machine::Answer& answer) {
  if ((wanted.kinds >> answer.index() & 1U) == 0) return false;
  if (const auto* reserved = std::get_if<machine::Reserved>(&answer)) return reserved->count == wanted.count;
  const auto* transacted = std::get_if<machine::Transacted>(&answer);
  if (transacted == nullptr) return true;
  const std::int64_t shape = shape_of<machine::Reserved>(transacted->answers);
  return transacted->branch == machine::Branch::Else ? shape == wanted.count
                                                     : std::cmp_equal(shape, wanted.steps);
}

ForwardedRequest ForwardedOut::begin(Instant now, ClientRef client, NodeId leader, Term term, Ask&& content) {
  const std::uint64_t id = first_id_ + waiting_.size();
  const auto* query = std::get_if<machine::Query>(&content);
  Unanswered who{.client = client, .is_query = query != nullptr};
  if (query != nullptr && machine::may_wait(*query))
    who.awaiting = std::make_shared<const machine::Query>(*query);
  waiting_.emplace_back(Waiting{std::move(who), fitting(content), leader, now + timeout_});
  ++waiting_count_;
  return ForwardedRequest{.id = id, .life = life_, .term = term, .content = std::move(content)};
}

std::optional<ForwardedOut::Unanswered> ForwardedOut::finish(const ForwardedOutcome& outcome) {
  if (outcome.life != life_) {
    PAWL_SOMETIMES("node.forwarded-answer-is-of-an-earlier-life");
    return std::nullopt;
  }
  const std::uint64_t place = outcome.id - first_id_;
  if (outcome.id < first_id_ || place >= waiting_.size() || !waiting_[place]) {
    PAWL_SOMETIMES("node.forwarded-answer-comes-late-or-again");
    return std::nullopt;
  }
  // Who waits is told nothing rather than something else.
  const bool is_fitting = !outcome.outcome || fits(waiting_[place]->wanted, *outcome.outcome);
  PAWL_SOMETIMES("node.forwarded-answer-is-of-another-request", !is_fitting);
  if (!is_fitting) return std::nullopt;
  PAWL_SOMETIMES("node.forwarded-answer-arrives");
  return take(waiting_[place]);
}

ForwardedOut::Unanswered ForwardedOut::take(std::optional<Waiting>& place) {
  Unanswered who = std::move(place->who);
  place.reset();
  --waiting_count_;
  for (; !waiting_.empty() && !waiting_.front(); ++first_id_) waiting_.pop_front();
  return who;
}

std::vector<ClientRef> ForwardedOut::take_expired(Instant now) {
  std::vector<ClientRef> expired;
  while (!waiting_.empty() && waiting_.front()->deadline <= now) {
    PAWL_SOMETIMES("node.forwarded-request-times-out");
    expired.push_back(take(waiting_.front()).client);
  }
  return expired;
}

void ForwardedOut::hasten(Instant until) {
  PAWL_SOMETIMES("node.forwarded-request-outlives-its-leadership", !waiting_.empty());
  for (std::optional<Waiting>& waiting : waiting_)
    if (waiting) waiting->deadline = std::min(waiting->deadline, until);
}

std::vector<ForwardedOut::Unanswered> ForwardedOut::take_unanswered(NodeId leader) {
  std::vector<Unanswered> unanswered;
  for (std::uint64_t id = first_id_; id < first_id_ + waiting_.size(); id = std::max(id + 1, first_id_)) {
    std::optional<Waiting>& place = waiting_[id - first_id_];
    if (place && place->leader == leader) unanswered.push_back(take(place));
  }
  return unanswered;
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
