// Goal: a member that comes back with an old copy of its folder breaks no promise that it has forgotten, and
// is a full member again as soon as all others have told it how far they are. Method: three nodes; one comes
// back with the folder from before everything.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

/// The next number of one sequence, from that node; 0 if none came.
std::int64_t next(Cluster& cluster, std::uint64_t leader) {
  const ClientRef client = cluster.ask(
      leader,
      machine::Request{std::nullopt, machine::SequenceReserve{"orders", 1, machine::OnMissing::Create}});
  cluster.settle();
  const auto answer = cluster.answer(client);
  return answer && answer->outcome ? std::get<machine::Reserved>(*answer->outcome).last : 0;
}

/// Numbers that nodes 1 and 2 alone know of; node 1 leads.
void count_without_node_3(Cluster& cluster) {
  ASSERT_EQ(cluster.elect(), 1U);
  EXPECT_EQ(next(cluster, 1), 1);
  cluster.lose(3);
  for (std::int64_t i = 2; i <= 5; ++i) EXPECT_EQ(next(cluster, 1), i);
}

const FolderInQuestion* last_question(Cluster& cluster, std::uint64_t id) {
  const FolderInQuestion* last = nullptr;
  for (const Event& event : cluster.events(id))
    if (const auto* it = std::get_if<FolderInQuestion>(&event)) last = it;
  return last;
}

TEST(Inquiry, TwoWhoForgotElectNobody) {
  Cluster cluster(3);
  count_without_node_3(cluster);
  // The one who knows is away, and the two others are most of the cluster.
  cluster.heal();
  cluster.lose(1);
  cluster.put_back(2);
  EXPECT_EQ(cluster.elect(), 0U);
  ASSERT_NE(last_question(cluster, 2), nullptr);
  EXPECT_EQ(last_question(cluster, 2)->awaited, std::vector{NodeId{1}});
  cluster.heal();
  cluster.pass(seconds(2));
  EXPECT_EQ(next(cluster, cluster.elect()), 6);
  EXPECT_TRUE(last_question(cluster, 2)->awaited.empty());
}

TEST(Inquiry, WhoKnowsNothingOfHavingLedDoesNotSayThatNothingHappened) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  const std::uint64_t follower = leader == 1 ? 2 : 1;
  const Term term = cluster.node(leader).raft().term();
  // It took up a forwarded request and died. A copy of its folder learns the term from the others.
  cluster.put_back(leader);
  cluster.step(leader, TimerFired{});
  for (int round = 0; round < 20 && cluster.node(leader).raft().is_silent(); ++round) cluster.settle();
  ASSERT_EQ(cluster.node(leader).raft().term(), term);
  const Ask content = machine::Request{std::nullopt, machine::SequenceReserve{"orders"}};
  const ForwardedRequest again{.id = 1, .life = 9, .term = term, .content = content};
  cluster.step(leader, FromPeer{{follower}, {again}});
  const auto& told = std::get<ForwardedOutcome>(cluster.mail().back().second.messages.at(0));
  EXPECT_EQ(told.outcome.error().code, ErrorCode::LeadershipLost);
}

TEST(Inquiry, WhoHasAskedGivesNoVoteToALogThatLacksWhatItMayHaveAcknowledged) {
  Cluster cluster(3);
  count_without_node_3(cluster);
  cluster.heal();
  cluster.put_back(2);
  // It hears how far the others are, and nothing else.
  for (int round = 0; round < 20 && cluster.node(2).raft().is_silent(); ++round) {
    cluster.hang(2);
    cluster.tick(milliseconds(10));
    cluster.deliver();
  }
  ASSERT_FALSE(cluster.node(2).raft().is_silent());
  EXPECT_FALSE(cluster.node(2).raft().holds_its_promises());
  // Node 3 lacks what nodes 1 and 2 have acknowledged, and now node 1 is gone.
  cluster.lose(1);
  cluster.go_on(2);
  const std::uint64_t leader = cluster.elect();
  if (leader != 0) {
    EXPECT_EQ(next(cluster, leader), 6) << "only with all that was promised";
  }
}

TEST(Inquiry, EntriesThatWereOnTheirWayWhenItAskedCountAsWell) {
  Cluster cluster(3);
  ASSERT_EQ(cluster.elect(), 1U);
  EXPECT_EQ(next(cluster, 1), 1);
  const raft::Status before = cluster.node(1).raft().status();
  cluster.hang(1);
  cluster.hang(3);
  // Node 2 alone writes the next entry, and acknowledges it.
  const ClientRef client = cluster.ask(
      1, machine::Request{std::nullopt, machine::SequenceReserve{"orders", 1, machine::OnMissing::Create}});
  cluster.settle();
  EXPECT_FALSE(cluster.answer(client));
  cluster.put_back(2);
  cluster.tick(milliseconds(1));
  // Node 3 answers at once, and only then does it write the entry.
  auto late = std::exchange(cluster.mail(), {});
  for (const auto& letter : late)
    if (letter.second.to == NodeId{3}) cluster.mail().push_back(letter);
  std::erase_if(late, [](const auto& letter) { return letter.second.to == NodeId{3}; });
  cluster.deliver();
  cluster.go_on(3);
  cluster.sync(3);
  cluster.deliver();
  EXPECT_TRUE(cluster.answer(client)) << "nodes 2 and 3 have had it";
  // Now the leader is asked, whose disk still lacks it.
  for (auto& letter : late) cluster.mail().push_back(letter);
  for (int round = 0; round < 100 && cluster.node(2).raft().is_silent(); ++round) {
    cluster.tick(milliseconds(10));
    // It hears answers, and no entries yet.
    for (auto& [from, letter] : cluster.mail())
      if (letter.to == NodeId{2})
        std::erase_if(letter.messages, [](const auto& it) { return !std::holds_alternative<HowFar>(it); });
    cluster.deliver();
  }
  ASSERT_FALSE(cluster.node(2).raft().is_silent());
  const raft::VoteRequest request{.term = Term{before.term.value + 1},
                                  .round = raft::Round::Vote,
                                  .urgency = raft::Urgency::LeadershipTransfer,
                                  .last = {before.term, before.last}};
  cluster.step(2, FromPeer{NodeId{1}, {raft::Message{request}}});
  cluster.settle();
  for (const Event& event : cluster.events(2)) {
    const auto* raft_event = std::get_if<raft::Event>(&event);
    const auto* vote = raft_event == nullptr ? nullptr : std::get_if<raft::VoteCast>(raft_event);
    if (vote != nullptr && vote->round == raft::Round::Vote) {
      EXPECT_FALSE(vote->granted);
    }
  }
}

TEST(Inquiry, TheLeaderForgetsWhatThatMemberHadAcknowledged) {
  Cluster cluster(3);
  count_without_node_3(cluster);
  cluster.put_back(2);
  // It holds nothing any more, and node 3 never had it: nothing new is on two disks.
  EXPECT_EQ(next(cluster, 1), 0);
  cluster.heal();
  cluster.pass(seconds(2));
  EXPECT_EQ(next(cluster, cluster.elect()), 7);
}

TEST(Inquiry, AFolderIsCurrentOnceAllThatWasPromisedLiesInIt) {
  Cluster cluster(3);
  ASSERT_EQ(cluster.elect(), 1U);
  EXPECT_EQ(next(cluster, 1), 1);
  cluster.put_back(2);
  cluster.pass(seconds(2));
  const std::vector<Persist>& written = cluster.written(2);
  const auto current = std::ranges::find_if(written, &Persist::is_current);
  ASSERT_NE(current, written.end());
  EXPECT_NE(current, written.begin()) << "the first writes are still of a member that lacks entries";
  EXPECT_TRUE(std::ranges::none_of(cluster.written(1), &Persist::is_current)) << "of no folder in question";
}

TEST(Inquiry, AnswersForAnEarlierProcessSayNothing) {
  Cluster cluster(3);
  count_without_node_3(cluster);
  cluster.heal();
  cluster.lose(1);
  cluster.put_back(2);
  cluster.pass(milliseconds(200));
  const Reached nothing{.term = Term{1}, .last = {}, .settled = {}, .newest = {}};
  cluster.step(2, FromPeer{NodeId{1}, {HowFar{.life = 7, .reached = nothing}}});
  cluster.pass(milliseconds(400));
  // Everybody is asked twice.
  cluster.step(2, FromPeer{NodeId{1}, {HowFar{.life = 7, .reached = nothing}}});
  EXPECT_TRUE(cluster.node(2).raft().is_silent());
  EXPECT_EQ(cluster.elect(), 0U);
}

TEST(Inquiry, NobodyIsBelievedToHaveComeImpossiblyFar) {
  Cluster cluster(3);
  ASSERT_EQ(cluster.elect(), 1U);
  cluster.put_back(2);
  const Reached impossible{.term = Term{1}, .last = {Term{2}, LogIndex{5}}, .settled = {}, .newest = {}};
  cluster.step(2, FromPeer{NodeId{1}, {HowFar{.life = 1001, .reached = impossible}}});
  EXPECT_TRUE(std::ranges::any_of(cluster.events(2), [](const Event& event) {
    const auto* raft = std::get_if<raft::Event>(&event);
    return raft != nullptr && std::holds_alternative<raft::Disbelieved>(*raft);
  }));
}

TEST(Inquiry, WhoIsAloneAsksNobody) {
  Cluster cluster(1);
  ASSERT_EQ(cluster.elect(), 1U);
  cluster.put_back(1);
  EXPECT_EQ(cluster.elect(), 1U);
  EXPECT_EQ(next(cluster, 1), 1);
}

// All nodes restart after node 4 has replaced node 3, and their checkpoints are from before that.
TEST(Inquiry, AReplacedMemberIsNotAwaited) {
  const NodeId one{1}, two{2}, three{3}, four{4};
  const auto awaited = [&](const std::vector<raft::Configuration>& changes,
                           std::vector<NodeId> stored_nodes) {
    Options options;
    options.raft.self = one;
    options.raft.members.voters = {one, two, three};
    options.raft.may_be_old = true;
    Boot boot{};
    boot.raft.hard.term = Term{1};
    for (const raft::Configuration& members : changes)
      boot.raft.log.push_back({.term = Term{1},
                               .index = LogIndex{boot.raft.log.size() + 1},
                               .command = nullptr,
                               .members = std::make_shared<const raft::Configuration>(members)});
    FixedChoices choices(0);
    const Group group(options, std::move(boot), Now{Instant{1}, WallTime{1}}, choices);
    return Inquiry(1, std::move(stored_nodes)).awaited(group.raft());
  };
  const raft::Configuration joint{.voters = {one, two, four}, .outgoing = {one, two, three}};
  const raft::Configuration replaced{.voters = {one, two, four}, .outgoing = {}};
  const raft::Configuration later{.voters = {one, two, four}, .outgoing = {}, .learners = {NodeId{5}}};
  EXPECT_EQ(awaited({joint, replaced}, {one, two, three, four}), (std::vector{two, three, four}))
      << "it may be uncommitted";
  EXPECT_EQ(awaited({joint, replaced}, {one, two, four}), (std::vector{two, four}));
  EXPECT_EQ(awaited({joint, replaced, later}, {}), (std::vector{two, four}));
}

// An answer can name a member that is removed only later.
TEST(InquiryRounds, ThoseThatHaveAnsweredAreAskedAgainButSeldom) {
  Inquiry inquiry(7);
  inquiry.hear(NodeId{2}, {.life = 7, .reached = Reached{}});
  inquiry.hear(NodeId{3}, {.life = 6, .reached = Reached{}});
  std::vector<NodeId> asked;
  for (int round = 0; round < 64; ++round)
    for (const NodeId member : inquiry.to_ask_again()) asked.push_back(member);
  EXPECT_EQ(asked, std::vector(4, NodeId{2}));
}

}  // namespace
}  // namespace pawl::node
