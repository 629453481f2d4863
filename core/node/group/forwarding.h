#pragma once
// Requests that a follower brings to the leader for a client, and their answers. A forwarded request may
// arrive twice; it has effect once: the leader accepts each id once in a term, and only in the term that the
// follower addressed, so no copy can be taken up by a later leadership that remembers nothing of the first.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/operation.h"
#include "core/node/ask.h"

namespace pawl::node {

/// A client's request on its way from a follower to the leader.
struct ForwardedRequest {
  /// Dense and increasing within the sender's life.
  std::uint64_t id = 0;
  /// Tells the sender's lives apart.
  std::uint64_t life = 0;
  /// The leadership that is asked; no other may take it up.
  Term term;
  Ask content;
};

/// The leader's answer on its way back.
struct ForwardedOutcome {
  std::uint64_t id = 0;
  std::uint64_t life = 0;
  machine::Outcome outcome;
  /// It tells nothing new, and is true as of this entry: who asked may wait for more (awaiting.h). 0: final.
  LogIndex as_of{};
};

/// The follower's side: who waits for which forwarded request.
class ForwardedOut {
 public:
  ForwardedOut(std::uint64_t life, Duration timeout) : life_(life), timeout_(timeout) {}

  /// Registers a client and makes the message for `leader` of `term`.
  ForwardedRequest begin(Instant now, ClientRef client, NodeId leader, Term term, Ask&& content);
  struct Unanswered {
    ClientRef client;
    /// It asked to know something: whatever becomes of it, it changes nothing.
    bool is_query = false;
    /// What it asked, if the answer to that may come later.
    std::shared_ptr<const machine::Query> awaiting = nullptr;
  };
  /// Who waited for this outcome; nullopt for an outcome that is late, repeated, of another life or of
  /// another request.
  std::optional<Unanswered> finish(const ForwardedOutcome& outcome);
  /// The clients whose time is over; they are forgotten.
  std::vector<ClientRef> take_expired(Instant now);
  /// Those who wait for an answer of `leader`; they are forgotten.
  std::vector<Unanswered> take_unanswered(NodeId leader);
  /// Nobody waits longer than until then: the leadership that all of them asked is over.
  void hasten(Instant until);
  Instant next_deadline() const { return waiting_.empty() ? kNever : waiting_.front()->deadline; }
  std::uint64_t waiting_count() const { return waiting_count_; }

 private:
  /// What answers a request, if it is done.
  struct Fitting {
    /// A bit for each alternative of machine::Answer.
    std::uint32_t kinds = 0;
    /// Of a reserve: how many values. Of a transaction: the shape of its else branch; -1: it has none.
    std::int64_t count = 0;
    /// Of a transaction: the shape of its then branch.
    std::size_t steps = 0;
  };
  static Fitting fitting(const Ask& content);
  static bool fits(const Fitting& wanted, const machine::Answer& answer);

  struct Waiting {
    Unanswered who;
    Fitting wanted;
    NodeId leader;
    Instant deadline;
  };
  /// Empties the place; those behind it may move up.
  Unanswered take(std::optional<Waiting>& place);

  std::uint64_t life_;
  Duration timeout_;
  /// By id, and so by deadline, from `first_id_` on. The first one waits; later ones may have their answers.
  std::deque<std::optional<Waiting>> waiting_;
  std::uint64_t first_id_ = 1;
  std::uint64_t waiting_count_ = 0;
};

/// The leader's side: which forwarded requests of this term were taken up already.
class ForwardedIn {
 public:
  /// Tells the newest `ids_max` ids of each sender apart.
  explicit ForwardedIn(std::uint64_t ids_max) : ids_max_(ids_max) {}

  /// True exactly once for each request; false for repetitions and for ones too old to tell.
  bool accept(Term term, NodeId from, const ForwardedRequest& request);
  /// The most ids of one sender that were remembered at a time, in this term.
  std::uint64_t most_ids() const { return most_ids_; }

 private:
  struct Sender {
    NodeId node;
    std::uint64_t life;
    auto operator<=>(const Sender&) const = default;
  };
  std::uint64_t ids_max_;
  Term term_;
  /// Ids in ascending order, which is nearly always the one in which they come.
  std::map<Sender, std::deque<std::uint64_t>> seen_;
  std::uint64_t most_ids_ = 0;
};

}  // namespace pawl::node
