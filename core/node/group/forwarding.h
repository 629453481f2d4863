#pragma once
// Requests that a follower brings to the leader for a client, and their answers. A forwarded request may
// arrive twice; it has effect once: the leader accepts each id once in a term, and only in the term that the
// follower addressed, so no copy can be taken up by a later leadership that remembers nothing of the first.
//
// So a change is in an entry of that term or in none, and the entry says who brought it (Origin). Whose
// leader dies reads on in its own log: either it applies that entry and has the answer, or it applies one of
// a later term, behind which none of the earlier can come, and may ask again.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <variant>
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
  ConnectionId connection = kAnyConnection;
};

/// The leader's answer on its way back.
struct ForwardedOutcome {
  std::uint64_t id = 0;
  std::uint64_t life = 0;
  machine::Outcome outcome;
  /// It tells nothing new, and is true as of this entry: who asked may wait for more (awaiting.h). 0: final.
  LogIndex as_of{};
  /// As ReadStamp::number. Releases before 0.4 leave it zero.
  std::uint64_t read_number = 0;
};

/// The follower's side: who waits for which forwarded request.
class ForwardedOut {
 public:
  ForwardedOut(std::uint64_t life, Duration timeout) : life_(life), timeout_(timeout) {}

  /// What is known of a request that has no answer.
  enum class Known : std::uint8_t {
    Nothing,
    LeaderIsGone,  ///< and may have done it
    NotDone,       ///< and never will be
    MayGoAgain,    ///< not done, and no later change of this node was done in its stead
  };
  struct Unanswered {
    ClientRef client;
    Ask content;
    /// When it first went to a leader.
    Instant since;
    Known known = Known::Nothing;
    /// As FromClient::deadline.
    Instant client_deadline = kNever;
    /// Of the leader that it was sent to.
    Term term{};
  };

  /// Registers a client and makes the message for `leader` of `term`. `since`: as in Unanswered.
  ForwardedRequest begin(Instant now, Instant since, ClientRef client, NodeId leader, Term term,
                         Ask&& content, Instant client_deadline = kNever);
  /// Who waited for this outcome; nullopt for an outcome that is late, repeated, of another life or of
  /// another request.
  std::optional<Unanswered> finish(const ForwardedOutcome& outcome);
  /// Whether the outcome says no more than that its sender leads no longer. Then who waits for it goes on
  /// waiting, and it is kept for when the time is over.
  bool puts_off(const ForwardedOutcome& outcome);
  /// The clients whose time is over; they are forgotten.
  std::vector<Unanswered> take_expired(Instant now);
  /// Nobody waits longer than until then: the leadership that all of them asked is over.
  void hasten(Instant until);
  /// The same for those who asked `leader`, which seems to be gone.
  void miss(NodeId leader, Instant until);

  /// The change of this id has had its effect.
  void note_done(std::uint64_t id) { newest_done_ = std::max(newest_done_, id); }
  /// Entries were passed over: they may hold any of those that wait now.
  void note_skipped_entries() { first_traced_ = next_id(); }
  /// Whether anybody waits who asked a leadership before `term`.
  bool has_any_before(Term term) const { return !waiting_.empty() && waiting_.front()->who.term < term; }
  /// Those, in their order, once an entry of `term` is applied; they are forgotten. Who has been under way
  /// for longer than the timeout does not go again.
  std::vector<Unanswered> take_all_before(Term term, Instant now);

  bool waits_for(std::uint64_t id) const {
    return id >= first_id_ && id < next_id() && waiting_[id - first_id_].has_value();
  }
  Instant next_deadline() const { return waiting_.empty() ? kNever : waiting_.front()->deadline; }
  std::uint64_t waiting_count() const { return waiting_count_; }
  /// Of the changes among them, as machine::size_bytes counts.
  std::uint64_t waiting_bytes() const { return waiting_bytes_; }

 private:
  struct Waiting {
    Unanswered who;
    NodeId leader;
    Instant deadline;
  };
  std::uint64_t next_id() const { return first_id_ + waiting_.size(); }
  /// Empties the place; those behind it may move up.
  Unanswered take(std::optional<Waiting>& place);

  std::uint64_t life_;
  Duration timeout_;
  /// By id, and so by term and by deadline, from `first_id_` on. The first one waits; later ones may have
  /// their answers.
  std::deque<std::optional<Waiting>> waiting_;
  std::uint64_t first_id_ = 1;
  std::uint64_t waiting_count_ = 0;
  std::uint64_t waiting_bytes_ = 0;
  std::uint64_t newest_done_ = 0;
  /// From this id on, every entry that could hold a request has been looked at.
  std::uint64_t first_traced_ = 0;
};

/// What a node's limits count for it; a query is small whatever it asks.
inline std::uint64_t bytes_of(const Ask& content) {
  const auto* request = std::get_if<machine::Request>(&content);
  return request == nullptr ? 0 : machine::size_bytes(*request);
}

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
