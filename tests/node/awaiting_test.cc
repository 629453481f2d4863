// Goal: who waits for a lock is told by the node that it asked, from what that node applies itself, and never
// what was over before it asked. Method: the nodes of tests/node/cluster.h; little time passes, so neither
// heartbeats nor the end of a wait tell anybody.
#include <gtest/gtest.h>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

class Awaits : public ::testing::Test {
 protected:
  static Options patient() {
    Options options;
    options.await_max = seconds(20);
    options.raft.log_entries_max = 8;
    options.raft.compaction_keep = 0;
    return options;
  }

  /// Token 1 holds the lock, 2 stands in line.
  void SetUp() override {
    leader = cluster.elect();
    follower = leader % 3 + 1;
    for (int i = 0; i < 2; ++i) change(machine::LockAcquire{"a", "", seconds(60), seconds(60)});
  }
  void change(machine::Operation operation) {
    cluster.ask(leader, machine::Request{{}, std::move(operation)});
    cluster.settle();
    cluster.tick(microseconds(1));
    cluster.settle();
  }
  ClientRef ask(machine::Query query) {
    const ClientRef client = cluster.ask(follower, std::move(query), WhenNotLeader::Forward);
    cluster.settle();
    return client;
  }
  std::string told(ClientRef client) const {
    const auto reply = cluster.answer(client);
    if (!reply) return "nothing";
    if (!reply->outcome) return std::string(name(reply->outcome.error().code));
    const auto* locked = std::get_if<machine::Locked>(&*reply->outcome);
    return locked == nullptr ? "in line" : "held by " + std::to_string(locked->lock.token);
  }

  Cluster cluster{3, patient()};
  std::uint64_t leader = 0;
  std::uint64_t follower = 0;
};

TEST_F(Awaits, AFollowerTellsAtOnceAndItsLeaderKeepsNobody) {
  const ClientRef client = ask(machine::LockAwait{"a", 2});
  EXPECT_EQ(told(client), "nothing");
  EXPECT_EQ(cluster.node(leader).count_waiting(), 0U);
  change(machine::LockRelease{"a", 1});
  EXPECT_EQ(told(client), "held by 2");
}

TEST_F(Awaits, AChangeOfLeaderCostsNothingAndForwardingHasNoTimeout) {
  const ClientRef client = ask(machine::LockAwait{"a", 2});
  cluster.cut(leader);
  leader = cluster.elect();
  cluster.pass(seconds(5));
  EXPECT_EQ(told(client), "nothing");
  change(machine::LockRelease{"a", 1});
  cluster.pass(milliseconds(100));
  EXPECT_EQ(told(client), "held by 2");
}

TEST_F(Awaits, WhoLosesItsPlaceHearsOfIt) {
  const ClientRef client = ask(machine::LockAwait{"a", 2});
  change(machine::LockRelease{"a", 2});
  EXPECT_EQ(told(client), "fenced");
}

TEST_F(Awaits, ANodeThatJumpsByAStateSettlesWhoWaitsThere) {
  const ClientRef client = ask(machine::LockAwait{"a", 2});
  cluster.cut(follower);
  change(machine::LockRelease{"a", 1});
  for (int i = 0; i < 30; ++i) change(machine::SequenceReserve{"n", 1, machine::OnMissing::Create});
  cluster.heal();
  for (int i = 0; i < 20; ++i) {
    cluster.tick(milliseconds(50));
    change(machine::SequenceReserve{"n", 1});
  }
  EXPECT_EQ(told(client), "held by 2");
}

TEST_F(Awaits, AFollowerThatIsBehindTellsNothingOfWhatItHasYetToApply) {
  cluster.cut(follower);
  change(machine::LockRelease{"a", 1});
  const LogIndex as_of = cluster.node(leader).status().applied;
  const ClientRef client = ask(machine::LockGet{"a", machine::HolderSeen{.token = 2}});
  // The leader's word alone gets through.
  const machine::Outcome outcome = cluster.node(leader).machine().query(machine::LockGet{"a"});
  cluster.step(follower, FromPeer{NodeId{leader}, {ForwardedOutcome{1, follower, outcome, as_of}}});
  cluster.pass(seconds(21));
  EXPECT_EQ(told(client), "held by 2");
}

TEST(Leases, OfTwoRootsUnderTheSameTokenAreTwo) {
  Cluster cluster(1);
  const std::uint64_t only = cluster.elect();
  const auto ask = [&](machine::Operation operation) {
    cluster.ask(only, machine::Request{{}, std::move(operation)});
    cluster.settle();
  };
  for (const char* name : {"a", "b"}) ask(machine::LockAcquire{name, "", seconds(2)});
  ask(machine::LockRenew{"a", 1, seconds(2)});
  for (int i = 0; i < 5; ++i) {
    ask(machine::LockRenew{"b", 1, seconds(2)});
    cluster.pass(milliseconds(500));
  }
  EXPECT_EQ(cluster.node(only).machine().locks().find({"a", 1}), nullptr);
  EXPECT_NE(cluster.node(only).machine().locks().find({"b", 1}), nullptr);
}

}  // namespace
}  // namespace pawl::node
