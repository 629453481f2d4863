// An outage ends no lease whose holder keeps trying, and extends nothing else.
#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

class Outage : public testing::Test {
 protected:
  static Options options_at(FeatureLevel level) {
    Options options;
    options.raft.members.level = level;
    options.lease_checkpoint_interval = seconds(1);
    return options;
  }

  machine::Outcome call(machine::Operation operation) {
    const ClientRef client = cluster.ask(leader, machine::Request{{}, std::move(operation)});
    cluster.settle();
    return cluster.answer(client).value().outcome;
  }
  machine::LockRenew acquire(const std::string& name, Duration lease) {
    const machine::Outcome outcome = call(machine::LockAcquire{name, "", lease, {}});
    return {name, std::get<machine::Locked>(outcome.value()).lock.token, lease};
  }
  const machine::StateMachine& state() { return cluster.node(leader).machine(); }
  bool is_held(const std::string& name) { return state().locks().first_holder(name) != nullptr; }

  /// The leader keeps running, and with it the cluster's time.
  void lose_quorum_for(Duration outage) {
    cluster.cut(leader);
    cluster.cut(leader % 3 + 1);
    cluster.pass(outage);
    cluster.heal();
    leader = cluster.elect();
    cluster.settle();
  }

  Cluster cluster{3, options_at(kSupportedLevel)};
  std::uint64_t leader = cluster.elect();
};

TEST_F(Outage, AHolderCanRenewAfterwardsAndAnAbandonedLockEnds) {
  const machine::LockRenew renewal = acquire("kept", seconds(2));
  acquire("abandoned", seconds(2));
  lose_quorum_for(seconds(5));
  cluster.pass(milliseconds(1900));
  EXPECT_TRUE(is_held("abandoned"));
  EXPECT_TRUE(call(renewal));
  cluster.pass(milliseconds(400));
  EXPECT_TRUE(is_held("kept"));
  EXPECT_FALSE(is_held("abandoned"));
}

TEST_F(Outage, ALeaseWithMoreTimeLeftThanTheOutageTookIsNotExtended) {
  acquire("long", seconds(20));
  const ClusterTime ends = state().locks().first_holder("long")->ends;
  lose_quorum_for(seconds(3));
  EXPECT_EQ(state().locks().first_holder("long")->ends, ends);
}

TEST_F(Outage, TheGraceIsNoLongerThanTheOutage) {
  acquire("long", seconds(8));
  cluster.pass(seconds(7));
  lose_quorum_for(seconds(2));
  cluster.pass(seconds(2));
  EXPECT_TRUE(is_held("long"));
  cluster.pass(seconds(3));
  EXPECT_FALSE(is_held("long"));
}

TEST_F(Outage, KeysOfASessionStayButTimesToLiveAndWaitersEnd) {
  const machine::LockRenew session = acquire("a", seconds(2));
  ASSERT_TRUE(call(machine::LockAcquire{"a", "", seconds(2), seconds(2)}));
  ASSERT_TRUE(call(store::operation({store::SetKeyRequest{.key = "a/timed", .ttl_ms = 2000}})));
  ASSERT_TRUE(call(store::operation(
      {store::SetKeyRequest{.key = "a/bound", .session = machine::Guard{"a", session.token}}})));
  lose_quorum_for(seconds(5));
  EXPECT_EQ(state().locks().count(), 1U);
  const auto exists = [&](const std::string& key) {
    const machine::Outcome found = state().query(store::operation({store::GetKeyRequest{.key = key}}));
    return store::reply_as<store::GetKeyReply>(found.value())->entry.has_value();
  };
  EXPECT_TRUE(exists("a/bound"));
  EXPECT_FALSE(exists("a/timed"));
}

TEST_F(Outage, ALeaderThatCouldNotWriteGivesGraceInItsOwnTerm) {
  const machine::LockRenew renewal = acquire("a", seconds(2));
  ASSERT_TRUE(call(renewal));
  ASSERT_TRUE(call(renewal));
  const Term term = cluster.node(leader).raft().term();
  for (const std::uint64_t id : {1U, 2U, 3U}) cluster.step(id, DiskRoom{0});
  cluster.pass(seconds(6));
  cluster.step(leader, DiskRoom{UINT64_MAX});
  cluster.pass(milliseconds(1900));
  ASSERT_EQ(cluster.node(leader).raft().term(), term);
  EXPECT_TRUE(is_held("a"));
  cluster.pass(milliseconds(700));
  EXPECT_FALSE(is_held("a"));
}

TEST_F(Outage, ASlowStepOfAnEarlierTermExtendsNothing) {
  const auto hand_over = [&](std::uint64_t to) {
    cluster.step(leader, HandOver{NodeId{to}});
    cluster.settle();
    leader = to;
    acquire("first-of-" + std::to_string(to), seconds(20));
  };
  // The followers get this entry late, so their cluster time is behind the leader's.
  cluster.ask(leader, machine::Request{{}, machine::LockAcquire{"late", "", seconds(20), {}}});
  const Instant from = cluster.now().monotonic;
  cluster.tick(milliseconds(200));
  FixedChoices choices(0);
  std::ignore =
      cluster.node(leader).step(cluster.now(), {}, choices, {.stall = {from, cluster.now().monotonic}});
  cluster.settle();

  const std::uint64_t slow = leader;
  hand_over(slow % 3 + 1);
  hand_over(slow);
  acquire("second", seconds(20));
  Duration outage = seconds(1);
  for (const Persist& write : cluster.written(leader))
    for (const raft::Entry& entry : write.log.append)
      if (entry.command) outage = entry.command->outage;
  EXPECT_EQ(outage, Duration{});
}

TEST_F(Outage, ThereIsGraceEvenIfTheLogHasNoLevel) {
  cluster = Cluster(3, options_at(kNoLevel));
  leader = cluster.elect();
  acquire("a", seconds(2));
  lose_quorum_for(seconds(5));
  EXPECT_TRUE(is_held("a"));
  EXPECT_EQ(state().rules().level, kOldestLevel);
}

}  // namespace
}  // namespace pawl::node
