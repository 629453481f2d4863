// Who asks a node that has just lost its leader, and wants to be brought to one, waits for the next. Who
// finds leaders by itself is told at once that there is none here.
#include <gtest/gtest.h>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

machine::Request next() { return {{}, machine::SequenceReserve{"orders", 1, machine::OnMissing::Create}}; }

/// Returns a follower that has heard of it.
std::uint64_t lose_leader(Cluster& cluster) {
  const std::uint64_t leader = cluster.elect();
  cluster.settle();
  cluster.lose(leader);
  return leader % 3 + 1;
}

TEST(Leaderless, WhoWantsToBeBroughtToALeaderWaitsForTheNext) {
  Cluster cluster(3);
  const std::uint64_t follower = lose_leader(cluster);
  const ClientRef brought = cluster.ask(follower, next(), WhenNotLeader::Forward);
  const ClientRef goes = cluster.ask(follower, next());
  ASSERT_TRUE(cluster.answer(goes)) << "it finds the next leader by itself";
  EXPECT_EQ(cluster.answer(goes)->outcome.error().code, ErrorCode::NotLeader);
  EXPECT_FALSE(cluster.answer(brought));
  cluster.elect();
  cluster.settle();
  ASSERT_TRUE(cluster.answer(brought));
  EXPECT_TRUE(cluster.answer(brought)->outcome);
}

TEST(Leaderless, WhoWantsToBeToldOfOneIsToldOfTheNext) {
  Cluster cluster(3);
  const std::uint64_t follower = lose_leader(cluster);
  const ClientRef here = cluster.ask(follower, next(), WhenNotLeader::Redirect);
  const ClientRef there = cluster.ask(follower % 3 + 1, next(), WhenNotLeader::Redirect);
  EXPECT_FALSE(cluster.answer(here) || cluster.answer(there));
  const std::uint64_t leader = cluster.elect();
  cluster.settle();
  const auto served = cluster.answer(leader == follower ? here : there);
  const auto told = cluster.answer(leader == follower ? there : here);
  ASSERT_TRUE(served && told);
  EXPECT_TRUE(served->outcome);
  EXPECT_EQ(told->leader.value, leader);
}

TEST(Leaderless, NobodyWaitsForEver) {
  Cluster cluster(3);
  const std::uint64_t follower = lose_leader(cluster);
  cluster.lose(follower % 3 + 1);
  const ClientRef brought = cluster.ask(follower, next(), WhenNotLeader::Forward);
  EXPECT_FALSE(cluster.answer(brought));
  cluster.pass(seconds(3));
  ASSERT_TRUE(cluster.answer(brought));
  EXPECT_EQ(cluster.answer(brought)->outcome.error().code, ErrorCode::NotLeader);
}

}  // namespace
}  // namespace pawl::node
