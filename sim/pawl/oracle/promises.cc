#include "sim/pawl/oracle/promises.h"

#include <fmt/format.h>

#include "core/base/member_id.h"
#include "sim/pawl/oracle/majority.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void Promises::leaving(const Leaving& way, const std::vector<node::PeerMessage>& messages) {
  const NodeId from = way.from;
  const DiskImage& image = way.image;
  for (const node::PeerMessage& peer : messages) {
    const auto* message = std::get_if<raft::Message>(&peer);
    if (message == nullptr) continue;
    if (const auto* request = std::get_if<raft::VoteRequest>(message)) {
      // A candidate's request says that it voted for itself.
      if (request->round == raft::Round::Vote)
        promise_vote(from, {request->term, image.member_of(from)}, image);
    } else if (const auto* reply = std::get_if<raft::VoteReply>(message)) {
      if (reply->round == raft::Round::PreVote) continue;
      if (reply->granted)
        promise_vote(from, {reply->term, way.to}, image);
      else
        promise_term(from, reply->term, image);
    } else if (const auto* append_reply = std::get_if<raft::AppendReply>(message)) {
      promise_term(from, append_reply->term, image);
      promise_entries(way, *append_reply);
    } else if (const auto* refusal = std::get_if<raft::AppendRefusal>(message)) {
      promise_term(from, refusal->term, image);
    } else if (!std::holds_alternative<raft::CampaignNow>(*message)) {
      promise_term(from, raft::term_of(*message), image);
    }
  }
}

void Promises::promise_term(NodeId node, Term term, const DiskImage& image) {
  ++count_;
  Node& ledger = nodes_[node.value];
  if (term > ledger.term) ledger.term = term;
  if (image.hard().term < term)
    findings_->violated(oracle::kPromiseEarly,
                        fmt::format("node {} sent a message in term {} while its disk has term {}",
                                    node.value, term.value, image.hard().term.value));
}

void Promises::promise_vote(NodeId node, Vote vote, const DiskImage& image) {
  promise_term(node, vote.term, image);
  Node& ledger = nodes_[node.value];
  if (ledger.vote.term == vote.term && ledger.vote.candidate != vote.candidate)
    findings_->violated(
        oracle::kPromiseKept,
        fmt::format("node {} voted for node {} in term {} after voting for node {}", node.value,
                    vote.candidate.value, vote.term.value, ledger.vote.candidate.value));
  if (ledger.vote.term < vote.term) ledger.vote = vote;
  voters_[{vote.term, vote.candidate}].insert(image.member_of(node));
  if (image.hard().term == vote.term && image.hard().voted_for != vote.candidate)
    findings_->violated(oracle::kPromiseEarly,
                        fmt::format("node {} sent its vote for node {} in term {} before writing it to disk",
                                    node.value, vote.candidate.value, vote.term.value));
}

void Promises::became_leader(NodeId node, Term term, const DiskImage& image,
                             const raft::Configuration& members) {
  const NodeId member = image.member_of(node);
  std::set<NodeId>& voters = voters_[{term, member}];
  if (image.hard().term == term && image.hard().voted_for == member) voters.insert(member);
  if (has_majority(members, [&](NodeId voter) { return voters.contains(voter); })) return;
  findings_->violated(oracle::kOneLeader,
                      fmt::format("node {} became leader of term {} with {} votes, which is not a majority",
                                  node.value, term.value, voters.size()));
}

void Promises::promise_entries(const Leaving& way, const raft::AppendReply& reply) {
  // A reply of an earlier term, held until now, speaks of a log that a newer leader may have changed since.
  if (reply.term != way.current || way.image.base().index >= reply.match) return;
  const Term term = way.image.term_at(reply.match);
  if (term == Term{0} || term != way.logs.term_at(way.from, reply.match)) {
    findings_->violated(
        oracle::kPromiseEarly,
        fmt::format("node {} acknowledges entries up to {} while its disk ends at {} with term {}",
                    way.from.value, reply.match.value, way.image.last().value,
                    way.image.term_at(way.image.last()).value));
    return;
  }
  Node& ledger = nodes_[way.from.value];
  if (reply.match > ledger.acknowledged.index) ledger.acknowledged = {term, reply.match};
}

void Promises::truncated(NodeId node, LogIndex from) {
  raft::LogPosition& acknowledged = nodes_[node.value].acknowledged;
  if (acknowledged.index >= from) acknowledged = {};
}

void Promises::check_restart(NodeId node, const DiskImage& image) {
  Node& ledger = nodes_[node.value];
  if (ledger.member != image.member_of(node)) {
    ledger = {};
    ledger.member = image.member_of(node);
  }
  if (image.is_old()) {
    // It has forgotten its votes, and must keep them all the same. But who wanted to lead, and was heard by
    // nobody, has promised that to itself alone.
    ledger.has_forgotten = true;
    ledger.term = {};
    if (ledger.vote.candidate == ledger.member) ledger.vote = {};
    ledger.acknowledged = {};
    return;
  }
  const raft::HardState& hard = image.hard();
  if (hard.term < ledger.term)
    findings_->violated(oracle::kPromiseKept,
                        fmt::format("node {} restarted in term {} after sending a message in term {}",
                                    node.value, hard.term.value, ledger.term.value));
  const bool keeps_its_vote = ledger.has_forgotten && hard.voted_for == ledger.member;
  if (hard.term == ledger.vote.term && hard.voted_for != ledger.vote.candidate && !keeps_its_vote)
    findings_->violated(
        oracle::kPromiseKept,
        fmt::format("node {} restarts with a vote for node {} in term {}; it voted for node {}", node.value,
                    hard.voted_for.value, hard.term.value, ledger.vote.candidate.value));
  const raft::LogPosition acknowledged = ledger.acknowledged;
  if (acknowledged.index <= image.base().index) return;
  if (image.term_at(acknowledged.index) != acknowledged.term)
    findings_->violated(oracle::kPromiseKept,
                        fmt::format("node {} restarts without entry {} (term {}), which it acknowledged",
                                    node.value, acknowledged.index.value, acknowledged.term.value));
}

}  // namespace pawl::sim
