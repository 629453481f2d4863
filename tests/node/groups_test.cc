// Goal: how a node of several groups shares out names, lets groups rest, spreads their leaders, and takes
// them along when the cluster's members change. Method: nodes that run by themselves; each test is a story.

#include "core/base/groups.h"

#include <gtest/gtest.h>

#include <string>

#include "core/machine/requests/request_key.h"
#include "core/machine/roots.h"
#include "core/machine/slot.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

TEST(Groups, EverySlotHasOneAndEveryGroupASlot) {
  for (const std::uint64_t groups : {1U, 3U, 16U, 10'000U, 16'384U}) {
    EXPECT_EQ(first_slot_of({groups}, groups), kSlots);
    for (GroupId id; id.value < groups; id = id.next()) {
      ASSERT_EQ(group_of_slot(first_slot_of(id, groups), groups), id);
      ASSERT_EQ(group_of_slot(static_cast<std::uint16_t>(first_slot_of(id.next(), groups) - 1), groups), id);
    }
  }
}

TEST(Groups, OnlyAWholeTagInAPrefixSaysTheRoot) {
  const auto root = [](const char* prefix) {
    const machine::Query query = machine::SequenceList{.prefix = prefix};
    return std::string(machine::common_root(query).value_or("several"));
  };
  EXPECT_EQ(root("a{b}c"), "b");
  EXPECT_EQ(root("a/"), "several") << "a/{b} begins so";
  EXPECT_EQ(root("{a"), "several");
  EXPECT_EQ(root("{}a"), "several");
  EXPECT_EQ(root("}"), "several");
}

TEST(Groups, ANameLivesInTheGroupOfItsRootWhoeverIsAsked) {
  Nodes nodes = settled(3);
  const std::string root = name_in({4});
  for (std::uint64_t id = 1; id <= 3; ++id)
    EXPECT_TRUE(nodes.call(id, take_number(root + "/" + std::to_string(id))).outcome.has_value());
  nodes.pass(milliseconds(100));
  for (GroupId id; id.value < kGroups; id = id.next())
    EXPECT_EQ(nodes.node(1).group(id).status().sequences, id.value == 4 ? 3U : 0U);
  const ClientReply refusal = nodes.call(nodes.leader({4}) % 3 + 1, take_number(root), WhenNotLeader::Refuse);
  EXPECT_EQ(refusal.leader.value, nodes.leader({4}));
}

TEST(Groups, WhoAsksBeforeTheLastOneHasElectedWaitsForIt) {
  Options options;
  options.groups = kGroups;
  Nodes nodes(3, options);
  // Nor does it matter that who is to lead two of them is missing.
  nodes.cut(3);
  std::vector<ClientRef> clients;
  for (GroupId id; id.value < kGroups; id = id.next())
    clients.push_back(nodes.ask(1, take_number(name_in(id))));
  nodes.pass(seconds(3));
  for (const ClientRef client : clients) {
    ASSERT_NE(nodes.answer_to(client), nullptr);
    EXPECT_TRUE(nodes.answer_to(client)->outcome.has_value());
  }
}

TEST(Groups, ShareOneWrite) {
  Nodes nodes = settled(1);
  for (GroupId id; id.value < kGroups; id = id.next()) nodes.ask(1, take_number(name_in(id)));
  nodes.pass(milliseconds(1));
  EXPECT_EQ(nodes.widest_write(), kGroups);
}

TEST(Groups, ASessionOfAnotherRootIsRefusedAlsoWhereItIsInTheSameGroup) {
  Nodes nodes = settled(1);
  const auto lock = [&](const std::string& name, std::optional<machine::Guard> session) {
    return nodes
        .call(1, machine::Request{{}, machine::LockAcquire{name, "me", seconds(60)}, std::move(session)})
        .outcome;
  };
  ASSERT_TRUE(lock("shop/session", std::nullopt).has_value());
  const machine::Guard session{"shop/session", 1};
  for (int other = 0; other < 30; ++other)
    EXPECT_EQ(lock(std::to_string(other), session), std::unexpected(several_roots()));
  // As the refusal advises.
  EXPECT_TRUE(lock("a{shop}", session).has_value());
  EXPECT_TRUE(lock("shop/a", session).has_value());
}

TEST(Groups, PagesOverAllOfThemHoldEachNameOnceAndInOrder) {
  Nodes nodes = settled(3);
  std::vector<std::string> made;
  for (int number = 100; number < 140; ++number)
    nodes.call(1, take_number(made.emplace_back(std::to_string(number))));
  std::vector<std::string> listed;
  machine::SequenceList page{.prefix = "", .after = std::nullopt, .limit = 8};
  for (bool more = true; more; page.after = listed.back()) {
    const auto found =
        std::get<machine::Listed>(nodes.call(2, machine::Query{page}, WhenNotLeader::Refuse).outcome.value());
    ASSERT_EQ(found.sequences.size(), 8U);
    for (const machine::Sequence& sequence : found.sequences) listed.push_back(sequence.name);
    more = found.more;
  }
  EXPECT_EQ(listed, made);
}

TEST(Groups, WithoutWorkSayNothingAndWakeOneByOne) {
  Nodes nodes = settled(3);
  nodes.take_spoken_of();
  nodes.pass(seconds(10));
  EXPECT_TRUE(nodes.take_spoken_of().empty());
  const Term term = nodes.raft(1, {5}).term();
  EXPECT_TRUE(nodes.call(1, take_number(name_in({5}))).outcome.has_value());
  nodes.pass(seconds(2));
  EXPECT_EQ(nodes.take_spoken_of(), std::set{GroupId{5}});
  EXPECT_EQ(nodes.raft(1, {5}).term(), term);
  for (std::uint64_t id = 1; id <= 3; ++id) EXPECT_TRUE(nodes.node(id).group({5}).rests());
}

TEST(Groups, AFollowerThatALateWordWakesGoesBackToRestWithoutCampaigning) {
  Nodes nodes = settled(3);
  ASSERT_EQ(nodes.leader({3}), 1U);
  const raft::Message late = raft::VoteReply{nodes.raft(1, {3}).term(), raft::Round::PreVote, false};
  nodes.give(3, FromPeer{{2}, {About{{3}}, late}});
  for (int time = 0; time < 1000; ++time) {
    nodes.pass(milliseconds(1));
    ASSERT_EQ(nodes.raft(3, {3}).leader(), NodeId{1});
  }
  EXPECT_TRUE(nodes.node(3).group({3}).rests());
}

TEST(Groups, OneWithALockStaysAwakeAndEndsItInTime) {
  Nodes nodes = settled(3);
  const machine::LockAcquire acquire{.name = name_in({2}), .owner = "", .lease = seconds(4)};
  ASSERT_TRUE(nodes.call(1, machine::Request{{}, acquire}).outcome.has_value());
  nodes.pass(seconds(3));
  EXPECT_FALSE(nodes.node(1).group({2}).rests());
  nodes.pass(seconds(2));
  EXPECT_EQ(nodes.node(1).group({2}).machine().locks().count(), 0U);
  EXPECT_TRUE(nodes.node(1).group({2}).rests());
}

TEST(Groups, ThatRestElectUnaskedWhenTheirLeaderFallsSilentAndGoBackToIt) {
  Nodes nodes = settled(3);
  EXPECT_EQ(leaderships(nodes), (Leaderships{{1, 2}, {2, 2}, {3, 2}}));
  nodes.cut(2);
  nodes.pass(milliseconds(650));
  EXPECT_FALSE(leaderships(nodes).contains(0));
  EXPECT_EQ(nodes.node(2).count_led(), 0U);
  EXPECT_TRUE(nodes.call(1, take_number(name_in({1}))).outcome.has_value());
  nodes.pass(seconds(3));
  EXPECT_EQ(leaderships(nodes), (Leaderships{{1, 3}, {3, 3}}));
  EXPECT_TRUE(nodes.node(1).group({1}).rests()) << "whoever is away";
  nodes.heal();
  nodes.pass(seconds(5));
  EXPECT_EQ(leaderships(nodes), (Leaderships{{1, 2}, {2, 2}, {3, 2}}));
  EXPECT_EQ(nodes.node(2).group({1}).status().sequences, 1U);
}

TEST(Groups, ElectAFewAtATimeButWhoIsAskedAtOnce) {
  Options options;
  options.groups = 3000;
  options.elections_max = 2;
  Nodes nodes(3, options);
  nodes.pass(milliseconds(500));
  const std::uint64_t elected = nodes.node(1).count_led();
  EXPECT_TRUE(elected > 10 && elected < 200) << elected;
  // Slot 12182.
  EXPECT_EQ(nodes.leader({2230}), 0U);
  EXPECT_TRUE(nodes.call(1, take_number("foo")).outcome.has_value());
  EXPECT_LT(nodes.node(1).count_led(), elected + 10);
}

TEST(Groups, ANodeThatLeavesHandsAllOver) {
  Nodes nodes = settled(3);
  nodes.give(3, Retire{});
  nodes.pass(milliseconds(30));
  EXPECT_EQ(nodes.node(3).count_led(), 0U);
  EXPECT_FALSE(leaderships(nodes).contains(0));
  nodes.pass(seconds(5));
  EXPECT_EQ(nodes.node(3).count_led(), 0U);
}

TEST(Groups, FollowTheMembersOfTheFirst) {
  Nodes nodes = settled(1);
  nodes.start({2});
  nodes.start({3});
  change_members(nodes, {{1}}, {{2}, {3}});
  nodes.pass(seconds(5));
  for (GroupId id; id.value < kGroups; id = id.next())
    EXPECT_EQ(nodes.raft(3, id).members().voters, (std::vector<NodeId>{{1}, {2}, {3}})) << id.value;
  EXPECT_EQ(leaderships(nodes), (Leaderships{{1, 2}, {2, 2}, {3, 2}}));
}

TEST(Groups, OneOfTwoVotersMayEndAsSoonAsTheFirstHasLetItGo) {
  Nodes nodes = settled(2);
  const std::uint64_t stays = nodes.leader(kFirstGroup);
  change_members(nodes, {{stays}});
  while (nodes.raft(stays, kFirstGroup).settled_members().members.is_member({3 - stays}))
    nodes.pass(milliseconds(1));
  nodes.cut(3 - stays);
  nodes.pass(seconds(1));
  for (GroupId id; id.value < kGroups; id = id.next())
    EXPECT_TRUE(nodes.call(stays, take_number(name_in(id))).outcome.has_value()) << id.value;
}

TEST(Groups, ANewVoterThatGoesAwayInTheMiddleVotesInAllOfThem) {
  Nodes nodes = settled(2);
  nodes.start({3});
  change_members(nodes, {{1}, {2}}, {{3}});
  while (!nodes.raft(1, kFirstGroup).members().is_joint()) nodes.pass(milliseconds(1));
  nodes.cut(3);
  nodes.pass(seconds(2));
  ASSERT_FALSE(nodes.raft(1, kFirstGroup).members().is_joint());
  nodes.heal();
  nodes.cut(2);
  nodes.pass(seconds(2));
  for (GroupId id; id.value < kGroups; id = id.next())
    EXPECT_TRUE(nodes.call(3, take_number(name_in(id))).outcome.has_value()) << id.value;
}

TEST(Groups, ACopyFromWhenOneHadTheSameMembersHasNotFollowed) {
  const auto with_members = [](const raft::Configuration& members) {
    FixedChoices choices(0);
    const raft::Boot boot{
        .hard = {{1}, {}}, .base = {{1}, {90}}, .log = {}, .applied = {90}, .members = members};
    return raft::Raft({.self = {1}, .members = members}, boot, {}, choices);
  };
  const raft::Raft first = with_members({.voters = {{1}}, .outgoing = {{1}, {2}}, .as_of = {50}});
  const Liveness liveness(seconds(1));
  const Placement placement(first.members(), 2, 3);
  const Steward steward(first, placement, liveness, {});
  EXPECT_FALSE(steward.has_followed({1}, with_members({.voters = {{1}}, .outgoing = {}, .as_of = {49}})));
  EXPECT_TRUE(steward.has_followed({1}, with_members({.voters = {{1}}, .outgoing = {}, .as_of = {50}})));
}

TEST(Groups, AnothersEntriesUnderTheSameNumbersDoNotSetTimeBack) {
  const auto entries_at = [](const std::vector<std::int64_t>& stamps) {
    raft::AppendRequest request;
    request.term = Term{1};
    for (const std::int64_t stamp : stamps) {
      const auto command = std::make_shared<const Command>(Command{.now = {stamp}, .wall = {}});
      request.entries.push_back(
          {.term = {1}, .index = {request.entries.size() + 1}, .bytes = 0, .command = command});
    }
    return FromPeer{{2}, {raft::Message{request}}};
  };
  Nodes nodes(3, {});
  nodes.give(1, entries_at({10}));
  nodes.give(1, entries_at({1, 5}));
  nodes.pass(milliseconds(1));
  EXPECT_EQ(nodes.count_disbelieved(), 1U);
  EXPECT_EQ(nodes.raft(1, kFirstGroup).last_index(), LogIndex{1});
}

TEST(Groups, WhatIsSaidOfOneThatThereIsNotIsDisbelieved) {
  for (const std::uint64_t groups : {std::uint64_t{1}, kGroups}) {
    Options options;
    options.groups = groups;
    Nodes nodes(3, options);
    const raft::Message vote = raft::VoteRequest{{9}, raft::Round::Vote, raft::Urgency::Patient, {}};
    nodes.give(1, FromPeer{{2}, {About{{groups}}, vote}});
    nodes.pass(milliseconds(1));
    EXPECT_EQ(nodes.count_disbelieved(), 1U);
    EXPECT_EQ(nodes.raft(1, kFirstGroup).term(), Term{});
  }
}

TEST(Groups, AHostMayNameTheFirstGroupWhateverTheirNumber) {
  for (const std::uint64_t groups : {std::uint64_t{1}, kGroups}) {
    Options options;
    options.groups = groups;
    Nodes nodes(3, options);
    raft::AppendRequest heartbeat;
    heartbeat.term = Term{9};
    nodes.give(1, FromPeer{{2}, {About{kFirstGroup}, raft::Message{heartbeat}}});
    nodes.pass(milliseconds(1));
    EXPECT_EQ(nodes.count_disbelieved(), 0U);
    EXPECT_EQ(nodes.raft(1, kFirstGroup).term(), Term{9});
  }
}

TEST(Groups, ATermOutOfReachIsALieToNobodyButWhoHasOne) {
  Nodes nodes(3, Options{});
  const raft::Message vote = raft::VoteRequest{{1ULL << 32U}, raft::Round::Vote, raft::Urgency::Patient, {}};
  nodes.give(1, FromPeer{{2}, {vote}});
  nodes.pass(seconds(3));
  EXPECT_EQ(nodes.count_disbelieved(), 0U);
  nodes.give(1, FromPeer{{2}, {vote}});
  nodes.pass(milliseconds(1));
  EXPECT_EQ(nodes.count_disbelieved(), 1U);
  EXPECT_LT(nodes.raft(1, kFirstGroup).term(), Term{10});
}

}  // namespace
}  // namespace pawl::node
