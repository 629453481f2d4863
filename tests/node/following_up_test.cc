// Goal: a request that a follower brought to a leader which then went is answered all the same, has effect
// once, and keeps its place among the others; what the follower cannot know it does not claim. Method: a
// leader is lost at each moment of such a request's way.

#include <gtest/gtest.h>

#include <string>

#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

/// A number, or the name of the error.
std::string told(const ClientReply* reply) {
  if (reply == nullptr) return "nothing";
  if (!reply->outcome) return std::string(name(reply->outcome.error().code));
  const auto* numbers = std::get_if<machine::Reserved>(&*reply->outcome);
  return numbers == nullptr ? "found" : std::to_string(numbers->last);
}

Options logs_that_force_snapshots() {
  Options options;
  options.raft.log_entries_max = 8;
  options.raft.compaction_keep = 0;
  options.waiting_bytes_max = 1000;
  return options;
}

/// Node 1 leads, and 2 will be the next.
struct FollowingUp : testing::Test {
  FollowingUp() { cluster.elect(); }

  ClientRef bring(std::uint64_t at = 3) { return cluster.ask(at, take_number("n"), WhenNotLeader::Forward); }
  std::string told(ClientRef client) const {
    const auto reply = cluster.answer(client);
    return node::told(reply ? &*reply : nullptr);
  }
  /// All that is under way gets into the logs of all; none of them hears that it is committed.
  void replicate() {
    cluster.deliver();
    cluster.deliver();
    for (const std::uint64_t id : {2U, 3U}) cluster.sync(id);
  }
  void lose_the_leader() {
    cluster.lose(1);
    cluster.pass(milliseconds(200));
  }
  /// Node 3 knows who it is, and not yet what has become of its requests.
  void meet_the_next_leader() {
    cluster.lose(1);
    while (cluster.node(3).raft().leader() != NodeId{2}) {
      cluster.tick(milliseconds(1));
      for (const std::uint64_t id : {2U, 3U}) cluster.sync(id);
      cluster.deliver();
    }
  }
  std::string next_at(std::uint64_t leader) {
    const ClientRef client = cluster.ask(leader, take_number("n"));
    cluster.settle();
    return told(client);
  }

  Cluster cluster{3, logs_that_force_snapshots()};
};

TEST_F(FollowingUp, WhatTheLeaderWroteIsFoundInTheLog) {
  const ClientRef first = bring(3);
  const ClientRef second = bring(2);
  replicate();
  lose_the_leader();
  EXPECT_EQ(told(first), "1");
  EXPECT_EQ(told(second), "2");
  EXPECT_EQ(next_at(2), "3");
}

TEST_F(FollowingUp, WhatItNeverGotGoesToTheNextOne) {
  const ClientRef at_the_next = bring(2);
  const ClientRef at_the_other = bring(3);
  const ClientRef query = cluster.ask(3, machine::Query{machine::SequenceList{}}, WhenNotLeader::Forward);
  lose_the_leader();
  EXPECT_EQ(told(at_the_next), "1");
  EXPECT_EQ(told(at_the_other), "2");
  EXPECT_EQ(told(query), "found");
  EXPECT_EQ(cluster.node(3).status().forwarded_bytes, 0U);
}

TEST_F(FollowingUp, ALeaderThatDiesSilentlyIsNoWorse) {
  cluster.cut(1);
  const ClientRef client = bring();
  cluster.pass(seconds(1));
  EXPECT_EQ(told(client), "1");
}

TEST_F(FollowingUp, NorOneThatIsToldToLeave) {
  const ClientRef client = bring();
  cluster.step(1, Retire{});
  cluster.pass(milliseconds(100));
  EXPECT_EQ(told(client), "1");
}

TEST_F(FollowingUp, NobodyWaitsForAHeartbeatToLearnIt) {
  const ClientRef client = bring();
  cluster.lose(1);
  while (!cluster.node(2).raft().is_leader()) {
    cluster.tick(milliseconds(1));
    cluster.settle();
  }
  for (int step = 0; step < 2; ++step) {
    cluster.tick(microseconds(1));
    cluster.settle();
  }
  EXPECT_EQ(told(client), "1");
}

TEST_F(FollowingUp, APipelineKeepsItsOrder) {
  std::vector<ClientRef> pipeline{bring()};
  replicate();
  pipeline.push_back(bring());
  meet_the_next_leader();
  pipeline.push_back(bring());
  cluster.pass(milliseconds(100));
  for (std::size_t i = 0; i < pipeline.size(); ++i) EXPECT_EQ(told(pipeline[i]), std::to_string(i + 1));
}

TEST_F(FollowingUp, WhatWasOvertakenIsNotDoneBehindIt) {
  const ClientRef lost = bring();
  cluster.mail().clear();
  const ClientRef later = bring();
  replicate();
  lose_the_leader();
  EXPECT_EQ(told(later), "1");
  EXPECT_EQ(told(lost), "not-leader");
  EXPECT_EQ(next_at(2), "2");
}

TEST_F(FollowingUp, WhatAnEarlierLifeBroughtAnswersNobody) {
  cluster = Cluster(3);  // whose logs are long
  cluster.elect();
  bring();
  cluster.settle();
  cluster.put_back(3);
  while (cluster.node(3).raft().leader() == kNobody) {
    cluster.tick(milliseconds(1));
    cluster.sync(3);
    cluster.deliver();
  }
  ASSERT_EQ(cluster.node(3).status().applied, LogIndex{});
  const ClientRef with_the_same_id = bring();
  const auto slow = cluster.mail().back();
  cluster.mail().pop_back();
  cluster.pass(milliseconds(200));
  cluster.mail().push_back(slow);
  cluster.pass(milliseconds(200));
  EXPECT_EQ(told(with_the_same_id), "2");
}

TEST_F(FollowingUp, AStateDoesNotSayWhoBroughtWhat) {
  const ClientRef client = bring();
  cluster.deliver();
  cluster.cut(3);
  for (int i = 0; i < 30; ++i) next_at(1);
  cluster.step(1, Retire{});
  cluster.pass(milliseconds(50));
  cluster.heal();
  cluster.pass(milliseconds(500));
  EXPECT_EQ(told(client), "leadership-lost");
  EXPECT_EQ(next_at(2), "32");
}

TEST_F(FollowingUp, WhatALeaderHeldBackItDoesNotDoInALaterTerm) {
  bring();
  std::vector<PeerMessage> brought = std::move(cluster.mail().back().second.messages);
  cluster.cut(3);
  const raft::VoteRequest in_vain{.term = cluster.node(1).raft().term().next(),
                                  .round = raft::Round::Vote,
                                  .urgency = raft::Urgency::LeadershipTransfer,
                                  .last = {}};
  cluster.step(1, std::vector<Input>{FromPeer{{3}, std::move(brought)}, FromPeer{{2}, {in_vain}}});
  ASSERT_EQ(cluster.node(1).status().waiting_requests, 1U);
  const Instant held_at = cluster.now().monotonic;
  while (!cluster.node(1).raft().is_leader()) cluster.pass(milliseconds(25));
  ASSERT_LT(cluster.now().monotonic - held_at, Options{}.raft.election_timeout * 2) << "it is still held";
  EXPECT_EQ(next_at(1), "1");
}

TEST_F(FollowingUp, WithoutANextLeaderEachIsToldWhatIsKnown) {
  const ClientRef request = bring();
  const ClientRef query = cluster.ask(3, machine::Query{machine::SequenceGet{"n"}}, WhenNotLeader::Forward);
  cluster.lose(2);
  cluster.cut(1);
  cluster.pass(milliseconds(700));
  EXPECT_EQ(told(request), "nothing") << "that is not who was asked";
  cluster.lose(1);
  cluster.pass(Options{}.raft.election_timeout * 2);
  EXPECT_EQ(told(request), "leadership-lost");
  EXPECT_EQ(told(query), "not-leader");
  EXPECT_EQ(cluster.node(3).status().waiting_requests, 0U);
}

TEST_F(FollowingUp, ALeaderThatSaysItIsNoneKeepsNobodyWaitingLongerThanAnElection) {
  cluster.cut(1);
  cluster.cut(2);
  const ClientRef refused = bring();
  const machine::Outcome no = std::unexpected(Error{ErrorCode::ShuttingDown, ""});
  cluster.step(3, FromPeer{{1}, {ForwardedOutcome{1, 3, no}}});
  cluster.pass(Options{}.raft.election_timeout * 2);
  EXPECT_EQ(told(refused), "not-leader");
}

TEST_F(FollowingUp, NobodyGoesFromLeaderToLeaderForEver) {
  const ClientRef client = bring();
  for (int turn = 0; turn < 3 * 40 && told(client) == "nothing"; ++turn) {
    const std::uint64_t leader = cluster.node(1).raft().is_leader() ? 1 : 2;
    if (turn % 8 == 0) cluster.step(leader, HandOver{{3 - leader}});
    cluster.tick(milliseconds(25));
    for (int round = 0; round < 10; ++round) {
      for (auto& [from, letter] : cluster.mail())
        std::erase_if(letter.messages,
                      [](const auto& it) { return std::holds_alternative<ForwardedRequest>(it); });
      cluster.deliver();
      for (const std::uint64_t id : {1U, 2U, 3U}) cluster.sync(id);
    }
  }
  EXPECT_EQ(told(client), "not-leader");
}

TEST_F(FollowingUp, AReleaseIsNotDoneBehindARenewalThatNeededNoEntry) {
  const auto bring_lock = [&](machine::Operation operation) {
    return cluster.ask(3, machine::Request{{}, std::move(operation)}, WhenNotLeader::Forward);
  };
  bring_lock(machine::LockAcquire{"l", "me", seconds(30)});
  cluster.settle();
  bring_lock(machine::LockRenew{"l", 1, seconds(30)});
  cluster.settle();
  const LogIndex last = cluster.node(1).raft().last_index();
  const ClientRef release = bring_lock(machine::LockRelease{"l", 1});
  cluster.mail().clear();
  const ClientRef renewal = bring_lock(machine::LockRenew{"l", 1, seconds(30)});
  cluster.settle();
  ASSERT_EQ(told(renewal), "found");
  ASSERT_EQ(cluster.node(1).raft().last_index(), last);
  lose_the_leader();
  EXPECT_EQ(told(release), "not-leader");
}

TEST_F(FollowingUp, ACrowdBehindItIsRefusedAndDoesNotOvertake) {
  cluster = Cluster(3);  // with room for all
  cluster.elect();
  const ClientRef first = bring();
  meet_the_next_leader();
  std::vector<Input> crowd;
  for (std::uint64_t i = 0; i <= 10'000; ++i)
    crowd.emplace_back(FromClient{ClientRef{100 + i}, take_number("n"), WhenNotLeader::Forward});
  cluster.step(3, std::move(crowd));
  EXPECT_EQ(told(ClientRef{10'100}), "overloaded");
  cluster.pass(milliseconds(100));
  EXPECT_EQ(told(first), "1");
  EXPECT_EQ(told(ClientRef{10'099}), "10001");
}

TEST_F(FollowingUp, WhatIsKeptForItHasABound) {
  ClientRef last;
  for (int i = 0; i < 20; ++i) last = bring();
  EXPECT_EQ(told(last), "overloaded");
  EXPECT_LE(cluster.node(3).status().forwarded_bytes, 1000U);
}

std::uint64_t a_bystander_of(GroupId group, const Nodes& nodes) {
  return nodes.raft(nodes.leader(group), group).members().bystanders.at(0).value;
}

TEST(Bystander, HasNoLogAndSaysAtOnceThatItDoesNotKnow) {
  Nodes nodes = settled(5);
  const std::uint64_t leader = nodes.leader({1});
  const std::uint64_t bystander = a_bystander_of({1}, nodes);
  nodes.cut(leader);
  const ClientRef client = nodes.ask(bystander, take_number(name_in({1})));
  nodes.pass(milliseconds(1));
  nodes.give(bystander, PeerGone{{leader}});
  nodes.pass(milliseconds(5));
  EXPECT_EQ(told(nodes.answer_to(client)), "leadership-lost");
}

TEST(Bystander, LosesNothingByAHandOver) {
  Nodes nodes = settled(5);
  const std::uint64_t leader = nodes.leader({1});
  const std::uint64_t bystander = a_bystander_of({1}, nodes);
  const std::uint64_t first = nodes.leader(kFirstGroup);
  raft::Configuration members = nodes.raft(first, kFirstGroup).members();
  members.annex = nodes.node(first).placement().annex_after(SetPriority{{leader}, 0}).value();
  nodes.give(first, ChangeMembers{std::move(members)});
  std::vector<ClientRef> calls;
  for (int turn = 0; turn < 4000; ++turn) {
    calls.push_back(nodes.ask(bystander, take_number(name_in({1}))));
    nodes.pass(milliseconds(1));
  }
  nodes.pass(milliseconds(100));
  ASSERT_NE(nodes.leader({1}), leader);
  for (std::size_t i = 0; i < calls.size(); ++i)
    ASSERT_EQ(told(nodes.answer_to(calls[i])), std::to_string(i + 1));
}

}  // namespace
}  // namespace pawl::node
