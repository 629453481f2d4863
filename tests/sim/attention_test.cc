// Goal: a leader that its quorum answers may not step down, and who hears a leader may vote for nobody else;
// all other ends and votes are none of this oracle's business. Method: steps by hand, with an election
// timeout of 300 ms.

#include "sim/pawl/oracle/attention.h"

#include <gtest/gtest.h>

#include "sim/choice/stream.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

using What = Heard::What;

struct AttentionRig {
  AttentionRig() {
    options.raft.members.voters = {NodeId{1}, NodeId{2}, NodeId{3}};
    options.raft.self = NodeId{1};
    machine.emplace(options, node::Boot{}, Now{}, choices);
    status = machine->status();
    attention.booted(NodeId{1}, status.raft);
  }
  /// Node 1 takes a step at that time, and is this after it.
  void step(std::int64_t ms, raft::Role role, std::uint64_t leader, std::vector<Heard> heard,
            std::vector<node::Event> events = {}) {
    status.raft.role = role;
    status.raft.term = Term{1};
    status.raft.leader = NodeId{leader};
    attention.stepped({.node = NodeId{1},
                       .life = 1,
                       .now = Instant{} + milliseconds(ms),
                       .heard = heard,
                       .machine = *machine,
                       .status = status,
                       .persist = nullptr,
                       .events = events,
                       .replies = {},
                       .pulses = pulses});
  }
  std::string verdict() const { return findings.is_clean() ? "" : findings.violation()->oracle; }

  Findings findings;
  Attention attention{3, milliseconds(300), findings};
  Stream choices{1, "core.1"};
  node::Options options;
  std::optional<node::Group> machine;
  node::Status status;
  std::vector<PulseHeard> pulses;
};

TEST(Attention, WhoHearsAQuorumGoesOnLeading) {
  for (const std::int64_t end_ms : {1299, 1300}) {
    AttentionRig rig;
    rig.step(1, raft::Role::Leader, 1, {});
    rig.step(1000, raft::Role::Leader, 1, {{NodeId{3}, What::Answer, Term{1}}});
    rig.step(end_ms, raft::Role::Follower, 0, {}, {raft::QuorumLost{Term{1}}});
    EXPECT_EQ(rig.verdict(), end_ms == 1299 ? oracle::kLeaderKept : "");
  }
}

TEST(Attention, PulsesCountForAnswersWhileAGroupRests) {
  for (const bool rests : {true, false}) {
    AttentionRig rig;
    rig.status.rests = rests;
    rig.step(1, raft::Role::Leader, 1, {});
    rig.pulses = {{.from = NodeId{3}, .life = 1, .at = Instant{} + milliseconds(1000)}};
    rig.step(1299, raft::Role::Follower, 0, {}, {raft::QuorumLost{Term{1}}});
    EXPECT_EQ(rig.verdict(), rests ? oracle::kLeaderKept : "");
  }
}

TEST(Attention, AnswersOfAnotherTermDoNotCount) {
  AttentionRig rig;
  rig.step(1, raft::Role::Leader, 1, {});
  rig.step(1000, raft::Role::Leader, 1, {{NodeId{3}, What::Answer, Term{0}}});
  rig.step(1001, raft::Role::Follower, 0, {}, {raft::QuorumLost{Term{1}}});
  EXPECT_EQ(rig.verdict(), "");
}

std::string verdict_on_vote(std::int64_t vote_ms, std::vector<Heard> heard) {
  AttentionRig rig;
  rig.step(1000, raft::Role::Follower, 2, {{NodeId{2}, What::Leader, Term{1}}});
  heard.push_back({NodeId{3}, What::Candidate, Term{2}});
  const raft::VoteCast vote{
      .round = raft::Round::PreVote, .candidate = NodeId{3}, .term = Term{2}, .granted = true};
  rig.step(vote_ms, raft::Role::Follower, 2, std::move(heard), {vote});
  return rig.verdict();
}

TEST(Attention, WhoHearsALeaderVotesForNobodyElse) {
  EXPECT_EQ(verdict_on_vote(1299, {}), oracle::kLeaderKept);
  EXPECT_EQ(verdict_on_vote(1300, {}), "");
  EXPECT_EQ(verdict_on_vote(1299, {{NodeId{2}, What::HangUp, Term{}}}), "") << "it may be gone";
  EXPECT_EQ(verdict_on_vote(1299, {{NodeId{3}, What::HandOver, Term{2}}}), "")
      << "the leader itself wants it";
  EXPECT_EQ(verdict_on_vote(1299, {{NodeId{3}, What::Answer, Term{2}}}), "") << "its term is over";
}

}  // namespace
}  // namespace pawl::sim
