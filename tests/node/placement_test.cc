// Goal: groups live on as many nodes as they should, evenly, and get there with few moves, one after the
// other, while every node serves every name. Method: the table by itself for all sizes; stories of nodes.

#include "core/node/placement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "core/base/member_id.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

raft::Configuration with_nodes(const std::set<std::uint64_t>& nodes, std::string annex = {}) {
  raft::Configuration members{.voters = {}, .outgoing = {}, .annex = std::move(annex)};
  for (const std::uint64_t node : nodes) members.voters.push_back({node});
  return members;
}

/// By how many the node that holds most, and the one that leads most, are ahead of the last.
std::pair<int, int> spreads(const Placement& placement, const std::set<std::uint64_t>& nodes,
                            std::uint64_t groups) {
  std::vector<int> held;
  std::vector<int> led;
  for (const std::uint64_t node : nodes) {
    held.push_back(0);
    led.push_back(0);
    for (GroupId id{1}; id.value < groups; id = id.next()) {
      held.back() += placement.has(id, {node}) ? 1 : 0;
      led.back() += placement.leader_of(id) == NodeId{node} ? 1 : 0;
    }
  }
  return {std::ranges::max(held) - std::ranges::min(held), std::ranges::max(led) - std::ranges::min(led)};
}

void expect_even(const Placement& placement, const std::set<std::uint64_t>& nodes, std::uint64_t groups) {
  const auto [held, led] = spreads(placement, nodes, groups);
  EXPECT_LE(held, 1) << groups << " groups on " << nodes.size();
  EXPECT_LE(led, 1) << groups << " groups on " << nodes.size();
  for (GroupId id{1}; id.value < groups; id = id.next()) {
    ASSERT_EQ(placement.nodes_of(id).size(), std::min<std::uint64_t>(placement.replicas(), nodes.size()));
    ASSERT_TRUE(placement.has(id, placement.leader_of(id)));
  }
}

TEST(Placement, IsEvenWhoeverComesAndGoesAndNothingMovesButToWhoComes) {
  for (const std::uint64_t groups : {2U, 3U, 7U, 16U, 17U, 100U, 1001U}) {
    for (const std::uint64_t replicas : {3U, 4U, 5U}) {
      std::set<std::uint64_t> nodes{10};
      Placement before(with_nodes(nodes), groups, replicas);
      for (const std::uint64_t node :
           {20U, 30U, 40U, 5U, 60U, 20U, 25U, 70U, 80U, 90U, 10U, 40U, 5U, 20U, 90U}) {
        const bool comes = nodes.erase(node) == 0;
        if (comes) nodes.insert(node);
        const Placement after(with_nodes(nodes, before.annex()), groups, replicas);
        expect_even(after, nodes, groups);
        EXPECT_EQ(Placement(with_nodes(nodes, after.annex()), groups, replicas).annex(), after.annex());
        for (GroupId id{1}; comes && id.value < groups; id = id.next())
          for (const NodeId it : after.nodes_of(id)) ASSERT_TRUE(it.value == node || before.has(id, it));
        before = after;
      }
    }
  }
}

TEST(Placement, ANewFolderHasTheGroupsOfItsNode) {
  raft::Configuration members = with_nodes({1, 2, 3, 4, 5});
  members.annex = Placement(members, 16, 3).annex();
  std::erase(members.voters, NodeId{2});
  members.learners = {later_member({2}, 77)};
  EXPECT_EQ(Placement(members, 16, 3).annex(), members.annex);
}

TEST(Placement, WhatWasMovedStaysUntilNodesComeOrGo) {
  const Placement even(with_nodes({1, 2, 3, 4}), 5, 3);
  ASSERT_EQ(even.nodes_of({1}), (std::vector<NodeId>{{2}, {3}, {4}}));
  const std::string annex = even.annex_after(MoveGroup{{1}, {2}, {1}}).value();
  const Placement moved(with_nodes({1, 2, 3, 4}, annex), 5, 3);
  EXPECT_EQ(moved.nodes_of({1}), (std::vector<NodeId>{{1}, {3}, {4}}));
  EXPECT_EQ(moved.annex_after(MoveGroup{{1}, {2}, {1}}), annex);
  expect_even(Placement(with_nodes({1, 2, 3, 4, 5}, annex), 5, 3), {1, 2, 3, 4, 5}, 5);
}

TEST(Placement, AnyBytesAreATableThatCanBe) {
  const std::set<std::uint64_t> nodes{1, 2, 3, 4, 5};
  const std::string annex = Placement(with_nodes(nodes), 7, 3).annex();
  for (std::size_t at = 0; at < annex.size(); ++at) {
    expect_even(Placement(with_nodes(nodes, annex.substr(0, at)), 7, 3), nodes, 7);
    for (const int byte : {0, 1, 2, 7, 255}) {
      std::string other = annex;
      other[at] = static_cast<char>(byte);
      const Placement read(with_nodes(nodes, other), 7, 3);
      for (GroupId id{1}; id.value < 7; id = id.next())
        EXPECT_EQ(read.nodes_of(id).size(), std::min<std::uint64_t>(read.replicas(), 5));
    }
  }
}

std::vector<std::uint64_t> holders_of(GroupId id, const Nodes& nodes, std::uint64_t count,
                                      bool holds = true) {
  std::vector<std::uint64_t> found;
  for (std::uint64_t node = 1; node <= count; ++node)
    if (nodes.raft(node, id).is_hollow() != holds) found.push_back(node);
  return found;
}

void move_group(Nodes& nodes, const MoveGroup& order) {
  const std::uint64_t leader = nodes.leader(kFirstGroup);
  raft::Configuration members = nodes.raft(leader, kFirstGroup).members();
  members.annex = nodes.node(leader).placement().annex_after(order).value();
  nodes.give(leader, ChangeMembers{std::move(members)});
}

std::int64_t number_at(std::uint64_t node, GroupId id, Nodes& nodes) {
  const ClientReply reply = nodes.call(node, take_number(name_in(id)));
  return reply.outcome ? std::get<machine::Reserved>(*reply.outcome).first : -1;
}

TEST(Placement, OfFiveNodesThreeHoldAGroupAllServeItAndItRests) {
  Nodes nodes = settled(5);
  for (GroupId id{1}; id.value < kGroups; id = id.next()) {
    for (std::uint64_t node = 1; node <= 5; ++node) EXPECT_EQ(number_at(node, id, nodes), node);
    ASSERT_EQ(holders_of(id, nodes, 5).size(), 3U);
    nodes.pass(milliseconds(100));
    for (const std::uint64_t node : holders_of(id, nodes, 5, false)) {
      EXPECT_EQ(nodes.node(node).group(id).machine().sequence_count(), 0U);
      EXPECT_EQ(nodes.node(node).group(id).status().sequences, 1U);
      EXPECT_EQ(nodes.call(node, take_number(name_in(id)), WhenNotLeader::Refuse).leader.value,
                nodes.leader(id));
    }
  }
  nodes.pass(seconds(2));
  nodes.take_spoken_of();
  nodes.pass(seconds(2));
  EXPECT_TRUE(nodes.take_spoken_of().empty());
}

TEST(Placement, ANodeThatComesGetsOneGroupOfEachLeaderAtATimeAndNoCallFails) {
  Nodes nodes = settled(3);
  for (GroupId id; id.value < kGroups; id = id.next()) number_at(1, id, nodes);
  nodes.start({4});
  change_members(nodes, {{1}, {2}, {3}}, {{4}});
  std::vector<ClientRef> calls;
  for (std::uint64_t turn = 0; turn < 4000; ++turn) {
    calls.push_back(nodes.ask(1 + turn % 3, take_number(name_in({turn % kGroups}))));
    nodes.pass(milliseconds(1));
    std::set<std::uint64_t> senders;
    for (GroupId id{1}; id.value < kGroups; id = id.next()) {
      const std::uint64_t leader = nodes.leader(id);
      if (leader == 0 || !nodes.raft(leader, id).members().is_member({4}) ||
          nodes.node(4).group(id).machine().sequence_count() > 0)
        continue;
      ASSERT_TRUE(senders.insert(leader).second) << "node " << leader << " sends two at a time";
    }
  }
  nodes.pass(seconds(1));
  for (const ClientRef call : calls)
    ASSERT_TRUE(nodes.answer_to(call)->outcome) << nodes.answer_to(call)->outcome.error().detail;
  std::map<std::uint64_t, int> held;
  for (GroupId id{1}; id.value < kGroups; id = id.next())
    for (const std::uint64_t node : holders_of(id, nodes, 4)) ++held[node];
  for (std::uint64_t node = 1; node <= 4; ++node) EXPECT_TRUE(held[node] == 4 || held[node] == 5) << node;
  for (const auto& [node, count] : leaderships(nodes)) EXPECT_TRUE(count == 1 || count == 2) << node;
}

TEST(Placement, AHandOverCostsNoNodesClientsAnAnswerNorTheirOrder) {
  Nodes nodes = settled(5);
  const GroupId id{1};
  number_at(1, id, nodes);
  const Term term = nodes.raft(1, id).term();
  std::map<std::uint64_t, std::vector<ClientRef>> calls;
  std::vector<ClientRef> looks;
  for (int turn = 0; turn < 200; ++turn) {
    if (turn == 10) move_group(nodes, {id, {nodes.leader(id)}, {holders_of(id, nodes, 5, false).front()}});
    for (std::uint64_t node = 1; node <= 5; ++node) {
      calls[node].push_back(nodes.ask(node, take_number(name_in(id))));
      looks.push_back(nodes.ask(node, machine::Query{machine::SequenceGet{name_in(id)}}));
    }
    nodes.pass(milliseconds(1));
  }
  nodes.pass(milliseconds(100));
  ASSERT_GT(nodes.raft(1, id).term(), term);
  for (const ClientRef look : looks) EXPECT_TRUE(nodes.answer_to(look)->outcome);
  for (const auto& [node, own] : calls) {
    std::int64_t last = 0;
    for (const ClientRef call : own) {
      const machine::Outcome& outcome = nodes.answer_to(call)->outcome;
      ASSERT_TRUE(outcome) << "at node " << node << ": " << outcome.error().detail;
      const std::int64_t before = std::exchange(last, std::get<machine::Reserved>(*outcome).first);
      EXPECT_LT(before, last);
    }
  }
}

TEST(Placement, ABystanderWhoseConnectionEndedFindsItsLeaderThatRests) {
  Nodes nodes = settled(4);
  ASSERT_TRUE(nodes.raft(1, {1}).is_hollow());
  nodes.give(1, PeerGone{{nodes.leader({1})}});
  nodes.pass(seconds(1));
  EXPECT_EQ(nodes.raft(1, {1}).leader().value, nodes.leader({1}));
  EXPECT_TRUE(nodes.node(1).group({1}).rests());
}

TEST(Placement, AGroupMovesThereAndBackButNotToWhoIsAway) {
  Nodes nodes = settled(4);
  const GroupId id{1};
  EXPECT_EQ(number_at(2, id, nodes), 1);
  nodes.cut(1);
  nodes.pass(seconds(2));
  move_group(nodes, {id, {2}, {1}});
  nodes.pass(seconds(3));
  EXPECT_EQ(nodes.raft(3, id).members().voters, (std::vector<NodeId>{{2}, {3}, {4}}));
  nodes.heal();
  nodes.pass(seconds(3));
  EXPECT_EQ(holders_of(id, nodes, 4), (std::vector<std::uint64_t>{1, 3, 4}));
  EXPECT_EQ(number_at(2, id, nodes), 2);
  move_group(nodes, {id, {3}, {2}});
  nodes.pass(seconds(3));
  EXPECT_EQ(holders_of(id, nodes, 4), (std::vector<std::uint64_t>{1, 2, 4}));
  nodes.cut(4);
  nodes.pass(seconds(2));
  EXPECT_EQ(number_at(3, id, nodes), 3);
}

TEST(Placement, ABystanderStepsInWhileANodeOfAGroupDoesNotVote) {
  Nodes nodes = settled(4);
  const std::uint64_t first = nodes.leader(kFirstGroup);
  const NodeId learner{first % 4 + 1};
  std::vector<NodeId> voters{{1}, {2}, {3}, {4}};
  std::erase(voters, learner);
  // It would get its vote back as soon as it has the log.
  nodes.cut(learner.value);
  nodes.pass(seconds(2));
  change_members(nodes, voters, {learner});
  nodes.pass(seconds(5));
  for (GroupId id{1}; id.value < kGroups; id = id.next())
    EXPECT_EQ(nodes.raft(first, id).members().voters, voters) << id.value;
  nodes.heal();
  nodes.pass(seconds(10));
  for (GroupId id{1}; id.value < kGroups; id = id.next())
    EXPECT_EQ(nodes.raft(first, id).members().voters, nodes.node(first).placement().nodes_of(id)) << id.value;
}

TEST(Placement, ALeaderThatNeedsAHollowVoterToCommitFindsAStateForIt) {
  const auto change = [](std::uint64_t index, raft::Configuration members) {
    return raft::Entry{
        {1}, {index}, 0, nullptr, std::make_shared<const raft::Configuration>(std::move(members))};
  };
  // Node 3 was made a voter while it was away. Then node 2 died, and node 1 lost the rows behind entry 3.
  const raft::Boot boot{.hard = {{1}, {}},
                        .base = {{1}, {3}},
                        .log = {change(4, {.voters = {{1}, {2}}, .outgoing = {}, .learners = {{3}}}),
                                change(5, with_nodes({1, 2, 3}))},
                        .applied = {3},
                        .members = {{.voters = {{1}, {2}}, .outgoing = {}, .bystanders = {{3}}}}};
  FixedChoices choices(0);
  const Instant now = Instant{} + seconds(1);
  raft::Raft raft({.self = {1}, .members = with_nodes({1, 2, 3})}, boot, {}, choices);
  raft.wake(now, choices);
  raft.receive(now, {3}, raft::VoteReply{{2}, raft::Round::PreVote, true}, choices);
  static_cast<void>(raft.take_output({1}));
  raft.persisted(now, {1}, choices);
  raft.receive(now, {3}, raft::VoteReply{{2}, raft::Round::Vote, true}, choices);
  ASSERT_TRUE(raft.is_leader());
  raft.receive(now, {3}, raft::StandingBy{.term = {2}, .base = {3}, .read = {}}, choices);
  EXPECT_EQ(raft.status().commit, LogIndex{4});
}

TEST(Placement, WhoWaitsForALockAtABystanderHearsOfItsTurnAtOnce) {
  Nodes nodes = settled(4);
  const std::string name = name_in({1});
  ASSERT_TRUE(nodes.raft(1, {1}).is_hollow());
  const Ask acquire = machine::Request{
      {}, machine::LockAcquire{.name = name, .owner = {}, .lease = seconds(60), .wait = seconds(60)}};
  const auto held = std::get<machine::Locked>(nodes.call(1, acquire).outcome.value());
  const auto in_line = std::get<machine::InLine>(nodes.call(1, acquire).outcome.value());
  const ClientRef waits =
      nodes.ask(1, machine::Query{machine::LockAwait{.name = name, .token = in_line.token}});
  nodes.pass(milliseconds(200));
  ASSERT_EQ(nodes.answer_to(waits), nullptr);
  nodes.call(2, machine::Request{{}, machine::LockRelease{.name = name, .token = held.lock.token}});
  nodes.pass(milliseconds(5));
  ASSERT_NE(nodes.answer_to(waits), nullptr);
  EXPECT_TRUE(std::holds_alternative<machine::Locked>(nodes.answer_to(waits)->outcome.value()));
}

}  // namespace
}  // namespace pawl::node
