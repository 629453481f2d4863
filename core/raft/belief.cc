// What another member says is held against what can be true before anything comes of it. A member with a bug,
// or with a folder that is not its own, is then one that is not heard, and not one that ends those who are
// well.

#include <algorithm>
#include <type_traits>

#include "core/base/limits.h"
#include "core/raft/raft.h"

namespace pawl::raft {
namespace {

/// What is wrong with the message itself, whoever hears it.
std::string_view impossible_entries(const AppendRequest& request) {
  LogPosition before = request.previous;
  for (const Entry& entry : request.entries) {
    if (entry.index != before.index.next()) return "entries are not consecutive";
    if (entry.term < before.term || entry.term > request.term) return "entry terms are out of order";
    before = {entry.term, entry.index};
  }
  return {};
}

}  // namespace

template <class State>
std::string_view Raft::impossible_state(NodeId from, const State& request) const {
  if (request.term < hard_.term) return {};
  if (leads_another_term(from, request.term)) return "sender claims a term that has another leader";
  if (request.last.term > request.term) return "snapshot term is later than the sender's term";
  if (request.last.index.value > kNumberMax) return "snapshot index is out of range";
  if (request.members.is_bystander(options_.self) != std::is_same_v<State, StandBy>)
    return "snapshot type does not match this node's role in its membership";
  const std::optional<Term> known =
      request.last.index <= commit_ ? log_.term_at(request.last.index) : std::nullopt;
  if (known && *known != request.last.term) return "entry conflicts with a committed entry";
  return {};
}

std::string_view Raft::impossible(NodeId from, const Message& message) const {
  const Term term = term_of(message);
  if (term.value > kNumberMax) return "term is out of range";
  const auto* request = std::get_if<AppendRequest>(&message);
  const auto* state = std::get_if<SnapshotRequest>(&message);
  if (const auto* word = std::get_if<StandBy>(&message)) return impossible_state(from, *word);
  // Who leads was elected; who only wants to be may say any number.
  if (request == nullptr && state == nullptr && term.value > hard_.term.value + options_.terms_ahead_max)
    return "term is too far ahead";
  if (request != nullptr) return impossible_request(from, *request);
  if (state != nullptr) return impossible_state(from, *state);
  const auto* reply = std::get_if<AppendReply>(&message);
  const auto* leader = std::get_if<Leader>(&role_);
  if (const auto* hollow = std::get_if<StandingBy>(&message); hollow != nullptr && leader != nullptr)
    if (term == hard_.term && hollow->base > log_.last_index())
      return "sender's log starts after the end of the leader's log";
  if (reply == nullptr || leader == nullptr || term != hard_.term) return {};
  if (reply->match > log_.last_index()) return "acknowledgement of entries that do not exist";
  if (reply->read > leader->reads.newest()) return "acknowledgement of a read that was not sent";
  return {};
}

std::string_view Raft::impossible_request(NodeId from, const AppendRequest& request) const {
  if (request.term < hard_.term) return {};
  if (request.previous.index.value > kNumberMax) return "entry index is out of range";
  if (const auto wrong = impossible_entries(request); !wrong.empty()) return wrong;
  if (leads_another_term(from, request.term)) return "sender claims a term that has another leader";
  // Up to here this log can never change again: it is committed, or this leader has proved it equal to its
  // own.
  LogIndex settled = commit_;
  const auto* follower = std::get_if<Follower>(&role_);
  if (request.term == hard_.term && follower != nullptr) settled = std::max(settled, follower->matched);
  const auto contradicts = [&](LogIndex index, Term entry_term) {
    const std::optional<Term> known = index <= settled ? log_.term_at(index) : std::nullopt;
    return known && *known != entry_term;
  };
  if (contradicts(request.previous.index, request.previous.term))
    return "entry conflicts with a committed entry";
  for (const Entry& entry : request.entries)
    if (contradicts(entry.index, entry.term)) return "entry conflicts with a committed entry";
  return {};
}

/// Election safety (Raft thesis 3.6.3): a term has one leader.
bool Raft::leads_another_term(NodeId from, Term term) const {
  return term == hard_.term && leader() != kNobody && leader() != from;
}

}  // namespace pawl::raft
