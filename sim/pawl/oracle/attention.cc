#include "sim/pawl/oracle/attention.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/member_id.h"
#include "sim/pawl/oracle/majority.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void Attention::booted(NodeId id, const raft::Status& status) {
  Node& node = nodes_[id.value];
  std::fill(node.answered.begin(), node.answered.end(), Answered{});
  node.role = status.role;
  node.term = status.term;
  node.leader = status.leader;
  node.rests = false;
}

void Attention::stepped(const NodeStep& step) {
  Node& node = nodes_[step.node.value];
  if (std::exchange(node.rests, step.status.rests)) count_pulses(node, step);
  for (const Heard& word : step.heard) {
    if (word.what != Heard::What::Answer) continue;
    Answered& answered = node.answered[node_of(word.from).value];
    if (word.term >= answered.term || word.from != answered.member)
      answered = {word.from, word.term, step.now};
  }
  for (const node::Event& event : step.events) {
    const auto* it = std::get_if<raft::Event>(&event);
    if (it == nullptr) continue;
    if (const auto* lost = std::get_if<raft::QuorumLost>(it)) judge_end(node, step, lost->term);
    if (const auto* vote = std::get_if<raft::VoteCast>(it); vote != nullptr && vote->granted)
      judge_vote(node, step, *vote);
  }
  note(node, step);
}

void Attention::count_pulses(Node& node, const NodeStep& step) {
  if (node.role != raft::Role::Leader) {
    node.leader_at = std::max(node.leader_at, pulse_of(node.leader, step.pulses).at);
    return;
  }
  for (const PulseHeard& pulse : step.pulses) {
    Answered& answered = node.answered[node_of(pulse.from).value];
    if (pulse.at > answered.at) answered = {pulse.from, node.term, pulse.at};
  }
}

void Attention::note(Node& node, const NodeStep& step) const {
  const raft::Status& status = step.status.raft;
  if (status.role == raft::Role::Leader && (node.role != raft::Role::Leader || node.term != status.term))
    node.leads_since = step.now;
  if (node.leader != status.leader || node.term != status.term) node.leader_at = Instant{};
  node.role = status.role;
  node.term = status.term;
  node.leader = status.leader;
  for (const Heard& word : step.heard)
    if (word.what == Heard::What::Leader && word.from == node.leader && word.term == node.term)
      node.leader_at = step.now;
}

/// A leader whose answers come has no reason to step down, however few the others are.
void Attention::judge_end(const Node& node, const NodeStep& step, Term term) const {
  const auto is_heard = [&](NodeId voter) {
    const Answered& answered = node.answered[node_of(voter).value];
    const bool has_answered =
        answered.member == voter && answered.term == term && step.now < answered.at + timeout_;
    return node_of(voter) == step.node || has_answered || step.now < node.leads_since + timeout_;
  };
  if (!has_majority(step.machine.raft().members(), is_heard)) return;
  findings_->violated(
      oracle::kLeaderKept,
      fmt::format("node {} stepped down in term {} although a majority responded within the election timeout",
                  step.node.value, term.value));
}

bool Attention::hears_leader(const Node& node, Instant now) const {
  if (node.role == raft::Role::Leader) return true;
  return node.role == raft::Role::Follower && node.leader != kNobody && now < node.leader_at + timeout_;
}

void Attention::judge_vote(const Node& node, const NodeStep& step, const raft::VoteCast& vote) const {
  if (!hears_leader(node, step.now)) return;
  // What comes in the same step may end the leadership before the vote, or say that it may be disturbed.
  for (const Heard& word : step.heard) {
    const bool is_of_newer_term = word.what != Heard::What::Candidate && word.term > node.term;
    if (is_of_newer_term || word.what == Heard::What::HandOver || word.what == Heard::What::HangUp) return;
  }
  findings_->violated(
      oracle::kLeaderKept,
      fmt::format("node {} voted for node {} in term {} while in contact with node {}, the leader of term {}",
                  step.node.value, vote.candidate.value, vote.term.value, node.leader.value,
                  node.term.value));
}

}  // namespace pawl::sim
