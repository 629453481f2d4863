// Goal: a disk that hangs or is full is named, and harms nobody who asks: a leader hands over, and where
// nobody has room changes are refused as not done while everything else goes on. And: who holds another state
// than the others answers nothing from it. Method: as in node_test.cc.

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

using machine::Reserved;
using machine::SequenceReserve;

Ask take_one() {
  return machine::Request{std::nullopt, SequenceReserve{"orders", 1, machine::OnMissing::Create}};
}
Ask look() { return machine::Query{machine::SequenceGet{"orders"}}; }

std::string answer_of(const Cluster& cluster, ClientRef client) {
  const auto reply = cluster.answer(client);
  if (!reply) return "none";
  if (!reply->outcome) return std::string(name(reply->outcome.error().code));
  if (const auto* reserved = std::get_if<Reserved>(&*reply->outcome)) return std::to_string(reserved->last);
  return "found";
}

std::uint64_t leader_of(Cluster& cluster, std::uint64_t size) {
  for (std::uint64_t id = 1; id <= size; ++id)
    if (cluster.node(id).raft().is_leader()) return id;
  return 0;
}

bool tells(Cluster& cluster, std::uint64_t id, DiskNews::What what) {
  return std::ranges::any_of(cluster.events(id), [&](const Event& event) {
    const auto* news = std::get_if<DiskNews>(&event);
    return news != nullptr && news->what == what;
  });
}

TEST(Quota, WhoLeadsRefusesWhatWouldNeedMoreMemory) {
  Options options;
  options.quota.sequence_bytes = 1;
  Cluster cluster(3, options);
  const std::uint64_t leader = cluster.elect();
  const ClientRef first = cluster.ask(leader, take_one());
  cluster.settle();
  EXPECT_EQ(answer_of(cluster, first), "1");
  const ClientRef other = cluster.ask(
      leader, machine::Request{std::nullopt, SequenceReserve{"invoices", 1, machine::OnMissing::Create}});
  const ClientRef again = cluster.ask(leader, take_one());
  cluster.settle();
  EXPECT_EQ(answer_of(cluster, other), "overloaded");
  EXPECT_EQ(answer_of(cluster, again), "2");
}

TEST(HungDisk, IsNamedWithinASecondAndItsLeaderHandsOverAfterFive) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  cluster.hang(leader);
  const ClientRef first = cluster.ask(leader, take_one());
  cluster.pass(milliseconds(900));
  EXPECT_EQ(answer_of(cluster, first), "1") << "the other two are a quorum";
  EXPECT_FALSE(tells(cluster, leader, DiskNews::What::Hangs));
  cluster.pass(milliseconds(200));
  EXPECT_TRUE(tells(cluster, leader, DiskNews::What::Hangs));
  cluster.pass(milliseconds(3500));
  EXPECT_EQ(leader_of(cluster, 3), leader);
  cluster.pass(milliseconds(700));
  const std::uint64_t next = leader_of(cluster, 3);
  EXPECT_NE(next, leader);
  EXPECT_NE(next, 0U);
  cluster.go_on(leader);
  cluster.settle();
  EXPECT_TRUE(tells(cluster, leader, DiskNews::What::GoesOn));
}

TEST(HungDisk, WhoAsksWhileLeadershipLeavesIsServedByTheNextLeader) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  cluster.hang(leader);
  (void)cluster.ask(leader, take_one());
  cluster.settle();
  std::vector<ClientRef> clients;
  for (std::uint64_t i = 0; i < 1200; ++i) {
    cluster.tick(milliseconds(5));
    clients.push_back(cluster.ask(1 + i % 3, take_one(), WhenNotLeader::Forward));
    cluster.deliver();
    for (std::uint64_t id = 1; id <= 3; ++id) cluster.sync(id);
  }
  cluster.pass(milliseconds(200));
  EXPECT_NE(leader_of(cluster, 3), leader);
  // What a follower had just sent to the old leader comes back as not done.
  std::set<std::string> numbers;
  std::size_t refused = 0;
  for (const ClientRef client : clients) {
    const std::string answer = answer_of(cluster, client);
    refused += answer == "not-leader" ? 1 : 0;
    if (answer != "not-leader") numbers.insert(answer);
  }
  EXPECT_LE(refused, 2U);
  EXPECT_EQ(numbers.size() + refused, clients.size());
  EXPECT_TRUE(numbers.contains(std::to_string(numbers.size() + 1))) << "none lost, none left out";
}

TEST(HungDisk, HalfAQueueIsEnough) {
  Options options;
  options.disk.unwritten_bytes_max = 10'000;
  Cluster cluster(3, options);
  const std::uint64_t leader = cluster.elect();
  cluster.hang(leader);
  for (int i = 0; i < 80; ++i) (void)cluster.ask(leader, take_one());
  cluster.pass(milliseconds(900));
  EXPECT_EQ(leader_of(cluster, 3), leader);
  cluster.pass(milliseconds(200));
  EXPECT_NE(leader_of(cluster, 3), leader);
}

TEST(HungDisk, WhatWaitsForItIsBounded) {
  Options options;
  options.disk.unwritten_bytes_max = 1'000;
  Cluster cluster(3, options);
  const std::uint64_t leader = cluster.elect();
  cluster.hang(leader);
  ClientRef last{};
  for (int i = 0; i < 100; ++i) last = cluster.ask(leader, take_one());
  EXPECT_EQ(answer_of(cluster, last), "overloaded");
  EXPECT_TRUE(cluster.node(leader).status().disk_is_behind);
}

TEST(FullDisk, IsLeftByTheLeaderAndNobodyFails) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  cluster.step(leader, DiskRoom{0});
  EXPECT_TRUE(tells(cluster, leader, DiskNews::What::IsFull));
  const ClientRef client = cluster.ask(leader, take_one(), WhenNotLeader::Forward);
  cluster.pass(milliseconds(200));
  EXPECT_NE(leader_of(cluster, 3), leader);
  EXPECT_EQ(answer_of(cluster, client), "1");
}

TEST(FullDisk, OfEverybodyRefusesChangesAloneAndHealsByItself) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  (void)cluster.ask(leader, take_one());
  cluster.settle();
  for (std::uint64_t id = 1; id <= 3; ++id) cluster.step(id, DiskRoom{0});
  // Nobody takes the lead; who leads keeps it.
  cluster.pass(milliseconds(1000));
  EXPECT_EQ(leader_of(cluster, 3), leader);
  const ClientRef change = cluster.ask(leader, take_one());
  EXPECT_EQ(answer_of(cluster, change), "overloaded");
  EXPECT_EQ(certainty(ErrorCode::Overloaded), Certainty::DidNotHappen);
  const ClientRef query = cluster.ask(leader, look());
  cluster.settle();
  EXPECT_EQ(answer_of(cluster, query), "found");
  // A little more is not enough: it would be full again at once.
  const DiskLimits limits;
  cluster.step(leader, DiskRoom{limits.room_least_bytes + 1});
  EXPECT_EQ(answer_of(cluster, cluster.ask(leader, take_one())), "overloaded");
  cluster.step(leader, DiskRoom{2 * limits.room_least_bytes});
  EXPECT_TRUE(tells(cluster, leader, DiskNews::What::HasRoomAgain));
  const ClientRef healed = cluster.ask(leader, take_one());
  cluster.settle();
  EXPECT_EQ(answer_of(cluster, healed), "2") << "what was refused left no gap";
}

TEST(FullDisk, OfOneFollowerSendsTheLeadToTheOther) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  const std::uint64_t full = leader % 3 + 1;
  cluster.step(full, DiskRoom{0});
  cluster.step(leader, DiskRoom{0});
  // It may ask the wrong one first, and then again after its patience.
  cluster.pass(milliseconds(6000));
  const std::uint64_t next = leader_of(cluster, 3);
  EXPECT_NE(next, leader);
  EXPECT_NE(next, full);
}

TEST(FullDisk, IsLeftAtOnceEachTime) {
  Cluster cluster(3);
  std::uint64_t leader = cluster.elect();
  // The lead comes back within the time that a node gives one hand-over.
  for (int i = 0; i < 4; ++i) {
    cluster.step(leader, DiskRoom{0});
    cluster.pass(milliseconds(100));
    const std::uint64_t next = leader_of(cluster, 3);
    EXPECT_NE(next, leader) << "at its time " << i;
    EXPECT_NE(next, 0U);
    cluster.step(leader, DiskRoom{UINT64_MAX});
    leader = next;
  }
}

TEST(State, ThatNoMajorityHoldsIsAnsweredFromNoMore) {
  Options options;
  options.digest_every = 1;
  Cluster cluster(3, options);
  const std::uint64_t leader = cluster.elect();
  cluster.settle();
  const LogIndex next = cluster.node(leader).status().applied.next();
  const auto others_say = [&](std::uint64_t id, std::uint64_t digest) {
    std::vector<PeerMessage> said{StateDigest{.index = next, .digest = {.high = 1, .low = digest}}};
    cluster.step(leader, FromPeer{NodeId{id}, std::move(said)});
  };
  others_say(leader % 3 + 1, 7);
  others_say((leader + 1) % 3 + 1, 7);
  const ClientRef client = cluster.ask(leader, take_one());
  cluster.settle();
  EXPECT_EQ(answer_of(cluster, client), "leadership-lost");
  const bool is_told = std::ranges::any_of(cluster.events(leader), [&](const Event& event) {
    const auto* differs = std::get_if<StateDiffers>(&event);
    return differs != nullptr && differs->is_outvoted && differs->index == next;
  });
  EXPECT_TRUE(is_told);
}

TEST(Agreement, OneAgainstOneOfThreeWaitsForTheThird) {
  const std::vector<NodeId> voters{{1}, {2}, {3}};
  Agreement agreement(NodeId{1}, 10);
  const auto says = [&](std::uint64_t node, std::uint64_t digest) {
    return agreement.takes(NodeId{node}, {.index = {20}, .digest = {.high = 0, .low = digest}}, voters);
  };
  EXPECT_FALSE(says(1, 5));
  EXPECT_FALSE(says(9, 6)) << "it has no vote";
  const auto differs = says(2, 6);
  ASSERT_TRUE(differs);
  EXPECT_FALSE(differs->is_outvoted);
  EXPECT_TRUE(says(3, 6)->is_outvoted);
}

TEST(Agreement, WordsOfFarIndicesSwitchNothingOff) {
  const std::vector<NodeId> voters{{1}, {2}, {3}};
  Agreement agreement(NodeId{1}, 10);
  for (std::uint64_t far = 1'000'000; far < 1'001'000; ++far)
    EXPECT_FALSE(agreement.takes(NodeId{2}, {.index = {far}, .digest = {}}, voters));
  EXPECT_FALSE(agreement.takes(NodeId{1}, {.index = {20}, .digest = {.high = 0, .low = 5}}, voters));
  EXPECT_TRUE(agreement.takes(NodeId{3}, {.index = {20}, .digest = {.high = 0, .low = 6}}, voters));
  EXPECT_TRUE(
      agreement.takes(NodeId{2}, {.index = {20}, .digest = {.high = 0, .low = 6}}, voters)->is_outvoted);
}

TEST(Agreement, OneAgainstOneOfTwoIsNobodysState) {
  const std::vector<NodeId> voters{{1}, {2}};
  Agreement agreement(NodeId{1}, 10);
  EXPECT_FALSE(agreement.takes(NodeId{2}, {.index = {20}, .digest = {.high = 0, .low = 6}}, voters));
  const auto differs = agreement.takes(NodeId{1}, {.index = {20}, .digest = {.high = 0, .low = 5}}, voters);
  ASSERT_TRUE(differs);
  EXPECT_TRUE(differs->is_outvoted);
}

}  // namespace
}  // namespace pawl::node
