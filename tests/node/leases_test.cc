// Goal: a lease ends by itself, at one entry on every member, and leaders that change neither shorten nor
// keep it. Method: the nodes of tests/node/cluster.h, to which nobody comes while the lease goes on.
#include <gtest/gtest.h>

#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

Ask lock(Duration lease, Duration wait = {}) {
  return machine::Request{{}, machine::LockAcquire{"a", "me", lease, wait}};
}

/// Who leads; somebody holds the lock under token 1.
std::uint64_t elect_and_lock(Cluster& cluster, Duration lease) {
  const std::uint64_t leader = cluster.elect();
  cluster.ask(leader, lock(lease));
  cluster.settle();
  return leader;
}

std::uint64_t held_at(Cluster& cluster, std::uint64_t id) {
  return cluster.node(id).machine().locks().count();
}

TEST(Leases, EndWhereNobodyAsks) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  const ClientRef client = cluster.ask(leader, lock(seconds(2)));
  cluster.settle();
  ASSERT_TRUE(cluster.answer(client)->outcome);
  const LogIndex before = cluster.node(leader).status().raft.last;
  cluster.pass(seconds(2));
  EXPECT_EQ(held_at(cluster, leader), 1U);
  EXPECT_EQ(cluster.node(leader).status().raft.last, before) << "no entry before one is due";
  cluster.pass(milliseconds(300));
  for (const std::uint64_t id : {1U, 2U, 3U}) EXPECT_EQ(held_at(cluster, id), 0U) << id;
  EXPECT_EQ(cluster.node(leader).status().raft.last, before.next()) << "one is enough";
}

TEST(Leases, TheLogRecordsTheTimeOnlyWhileOneRuns) {
  Options options;
  options.lease_checkpoint_interval = seconds(1);
  Cluster cluster(3, options);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(10));
  const Status granted = cluster.node(leader).status();
  cluster.pass(milliseconds(5500));
  EXPECT_EQ(cluster.node(leader).status().applied, granted.applied.plus(5));
  for (const std::uint64_t id : {1U, 2U, 3U})
    EXPECT_GE(cluster.node(id).status().applied_time - granted.applied_time, seconds(5)) << id;
  cluster.pass(seconds(6));
  ASSERT_EQ(held_at(cluster, leader), 0U);
  const LogIndex expired = cluster.node(leader).status().applied;
  cluster.pass(seconds(3));
  EXPECT_EQ(cluster.node(leader).status().applied, expired);
}

TEST(Leases, EndInTheirTimeWhoeverLeads) {
  Cluster cluster(3);
  const std::uint64_t first = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  cluster.cut(first);
  const std::uint64_t second = cluster.elect();
  ASSERT_NE(second, first);
  EXPECT_EQ(held_at(cluster, second), 1U);
  cluster.pass(milliseconds(1000));
  EXPECT_EQ(held_at(cluster, second), 1U) << "the holder gets the time since the last entry to renew";
  cluster.pass(milliseconds(800));
  EXPECT_EQ(held_at(cluster, second), 0U) << "but no new lease";
}

/// The log ends after so many more entries, and the holder was told that it goes on.
std::uint64_t entries_of_renewal(Cluster& cluster, std::uint64_t leader, Duration lease = seconds(2)) {
  const LogIndex before = cluster.node(leader).status().raft.last;
  const ClientRef client = cluster.ask(leader, machine::Request{{}, machine::LockRenew{"a", 1, lease}});
  cluster.settle();
  EXPECT_TRUE(cluster.answer(client) && cluster.answer(client)->outcome);
  return cluster.node(leader).status().raft.last.value - before.value;
}

TEST(Leases, GoOnWithoutAnEntryForEachRenewal) {
  Cluster cluster(3);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  EXPECT_EQ(entries_of_renewal(cluster, leader), 1U) << "it is good for twice as long";
  for (int i = 0; i < 3; ++i) {
    cluster.pass(milliseconds(500));
    EXPECT_EQ(entries_of_renewal(cluster, leader), 0U) << i;
  }
  cluster.pass(milliseconds(500));
  EXPECT_EQ(entries_of_renewal(cluster, leader), 1U);
  cluster.pass(milliseconds(2050));
  EXPECT_EQ(held_at(cluster, leader), 1U) << "a sixteenth longer than was told";
  cluster.pass(milliseconds(150));
  for (const std::uint64_t id : {1U, 2U, 3U}) EXPECT_EQ(held_at(cluster, id), 0U) << "and no longer";
}

TEST(Leases, OfTwoRootsAreTwoThoughTheirTokensAreEqual) {
  Cluster cluster(3);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(2));
  cluster.ask(leader, machine::Request{{}, machine::LockAcquire{"b", "me", seconds(2), {}}});
  cluster.pass(seconds(1));
  ASSERT_EQ(entries_of_renewal(cluster, leader), 1U);
  const ClientRef other = cluster.ask(leader, machine::Request{{}, machine::LockRenew{"b", 1, seconds(2)}});
  cluster.settle();
  ASSERT_TRUE(cluster.answer(other)->outcome);
  cluster.pass(milliseconds(2200));
  EXPECT_EQ(held_at(cluster, leader), 0U) << "the log alone would keep either for four seconds";
}

TEST(Leases, OnesThatWereRenewedInMemoryOutliveTheirLeader) {
  Cluster cluster(3);
  const std::uint64_t first = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  ASSERT_EQ(entries_of_renewal(cluster, first), 1U);
  cluster.pass(milliseconds(1700));
  ASSERT_EQ(entries_of_renewal(cluster, first), 0U);
  cluster.cut(first);
  const std::uint64_t second = cluster.elect();
  cluster.pass(milliseconds(1500));
  EXPECT_EQ(held_at(cluster, second), 1U) << "the next leader knows of no renewal, and the log says enough";
  cluster.pass(milliseconds(1500));
  EXPECT_EQ(held_at(cluster, second), 0U);
}

TEST(Leases, ALeaderWhoseClusterTimeIsBehindKeepsItsPromise) {
  Cluster cluster(3);
  const std::uint64_t first = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  const std::uint64_t second = first == 2 ? 3 : 2;
  cluster.cut(second);
  ASSERT_EQ(entries_of_renewal(cluster, first), 1U);
  cluster.pass(milliseconds(1200));
  ASSERT_EQ(entries_of_renewal(cluster, first), 0U);
  // It hears of the newest stamp only now, and counts from there.
  cluster.heal();
  cluster.pass(milliseconds(200));
  cluster.cut(first);
  ASSERT_EQ(cluster.elect(), second);
  cluster.pass(milliseconds(1200));
  entries_of_renewal(cluster, second);
  cluster.heal();
  cluster.cut(second);
  const std::uint64_t third = cluster.elect();
  cluster.pass(seconds(1));
  EXPECT_EQ(held_at(cluster, third), 1U) << "for two seconds, its holder was told";
}

TEST(Leases, ANewLeaderThatCannotLogTheTimePromisesNothing) {
  Cluster cluster(3);
  const std::uint64_t first = elect_and_lock(cluster, seconds(60));
  cluster.pass(seconds(1));
  ASSERT_EQ(entries_of_renewal(cluster, first, seconds(60)), 1U);
  cluster.pass(milliseconds(200));
  cluster.cut(first);
  for (const std::uint64_t id : {1U, 2U, 3U}) cluster.step(id, DiskRoom{0});
  const std::uint64_t second = cluster.elect();
  ASSERT_NE(second, 0U);
  const ClientRef client = cluster.ask(second, machine::Request{{}, machine::LockRenew{"a", 1, seconds(60)}});
  cluster.pass(seconds(1));
  ASSERT_TRUE(cluster.answer(client));
  EXPECT_FALSE(cluster.answer(client)->outcome) << "the others may count from an earlier moment than it does";
}

TEST(Leases, NobodyRenewsAtALeaderThatIsCutOff) {
  Cluster cluster(3);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(60));
  ASSERT_EQ(entries_of_renewal(cluster, leader, seconds(60)), 0U) << "the log says as much already";
  cluster.cut(leader);
  const ClientRef client = cluster.ask(leader, machine::Request{{}, machine::LockRenew{"a", 1, seconds(60)}});
  cluster.settle();
  EXPECT_FALSE(cluster.answer(client)) << "it may be deposed, and not know";
}

TEST(Leases, NobodyRenewsWhatItHasJustReleased) {
  Cluster cluster(1);
  const std::uint64_t only = cluster.elect();
  cluster.ask(only, lock(seconds(60)));
  const ClientRef under = cluster.ask(
      only, machine::Request{{}, machine::LockAcquire{"b", "", seconds(60), {}}, machine::Guard{"a", 1}});
  cluster.settle();
  ASSERT_TRUE(cluster.answer(under)->outcome);
  for (const auto& [name, token] : {std::pair("a", 1U), std::pair("b", 1U)})
    cluster.ask(only, machine::Request{{}, machine::LockRenew{name, token, seconds(60)}});
  cluster.settle();
  // One pipeline: both come in one step.
  const ClientRef released{101};
  const ClientRef renewed{102};
  const ClientRef other{103};
  cluster.step(only, {FromClient{released, machine::Request{{}, machine::LockRelease{"a", 1}}},
                      FromClient{renewed, machine::Request{{}, machine::LockRenew{"a", 1, seconds(60)}}},
                      FromClient{other, machine::Request{{}, machine::LockRenew{"b", 1, seconds(60)}}}});
  cluster.settle();
  EXPECT_TRUE(cluster.answer(released)->outcome);
  EXPECT_FALSE(cluster.answer(renewed)->outcome);
  EXPECT_FALSE(cluster.answer(other)->outcome) << "it ends with its session";
}

TEST(Leases, AReleaseThatEndsNothingTakesNoRenewalAway) {
  Cluster cluster(3);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  ASSERT_EQ(entries_of_renewal(cluster, leader), 1U);
  cluster.pass(seconds(1));
  // The connection on which it once stood in line is gone; its holder goes on with another.
  const ClientRef renewed{101};
  cluster.step(
      leader,
      {FromClient{ClientRef{100},
                  machine::Request{{}, machine::LockRelease{.name = "a", .token = 1, .only_in_line = true}}},
       FromClient{renewed, machine::Request{{}, machine::LockRenew{"a", 1, seconds(2)}}}});
  cluster.settle();
  ASSERT_TRUE(cluster.answer(renewed) && cluster.answer(renewed)->outcome);
  cluster.pass(milliseconds(1900));
  EXPECT_EQ(held_at(cluster, leader), 1U) << "for two seconds, its holder was told";
}

TEST(Leases, ALeaderSaysHowLongALockGoesOn) {
  Cluster cluster(3);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(16));
  cluster.pass(seconds(5));
  const ClientRef client = cluster.ask(leader, machine::Query{machine::LockGet{"a"}});
  cluster.settle();
  EXPECT_EQ(std::get<machine::Locked>(*cluster.answer(client)->outcome).left,
            machine::without_drift(seconds(12)))
      << "as much as a holder with a slow clock can count on";
}

TEST(Leases, WhatIsReleasedLeavesTheBook) {
  Cluster cluster(1);
  const std::uint64_t only = cluster.elect();
  for (int i = 0; i < 3000; ++i) {
    const ClientRef taken = cluster.ask(only, lock(seconds(3600)));
    cluster.settle();
    const std::uint64_t token = std::get<machine::Locked>(*cluster.answer(taken)->outcome).lock.token;
    cluster.ask(only, machine::Request{{}, machine::LockRenew{"a", token, seconds(3600)}});
    cluster.settle();
    cluster.ask(only, machine::Request{{}, machine::LockRelease{"a", token}});
    cluster.settle();
  }
  EXPECT_EQ(held_at(cluster, only), 0U);
  EXPECT_LE(cluster.node(only).status().booked_leases, 1001U);
}

TEST(Leases, NobodyRenewsWhatIsAboutToEnd) {
  Cluster cluster(3);
  const std::uint64_t leader = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  ASSERT_EQ(entries_of_renewal(cluster, leader), 1U);
  // The entry that ends it is under way when its holder comes.
  cluster.tick(milliseconds(2200));
  const ClientRef late = cluster.ask(leader, machine::Request{{}, machine::LockRenew{"a", 1, seconds(2)}});
  cluster.settle();
  ASSERT_TRUE(cluster.answer(late));
  EXPECT_FALSE(cluster.answer(late)->outcome);
}

TEST(Leases, ARenewalThatComesTooLateAddsNoRemainingTime) {
  const machine::Lock claim{.name = "a", .owner = "", .token = 1, .ends = ClusterTime{} + seconds(2)};
  machine::Lock in_log = claim;
  in_log.ends = ClusterTime{} + seconds(4);
  machine::LockTable locks;
  locks.put(in_log);
  LeaseBook book;
  book.lead(Term{1}, LogIndex{1}, LogIndex{1});
  book.tell(claim, claim.ends);
  book.end(book.take_over(claim.ends, locks, 1), LogIndex{2});
  ASSERT_TRUE(book.is_ending({"a", 1}));
  book.tell(in_log, in_log.ends);
  EXPECT_EQ(book.end_of(in_log), claim.ends);
}

TEST(Leases, AShorterRenewalInTheLogKeepsTheGraceAfterSlowWork) {
  const ClusterTime start{};
  machine::Lock claim;
  claim.name = "a";
  claim.token = 1;
  claim.lease = seconds(1);
  claim.ends = start + seconds(3);
  machine::LockTable before;
  before.put(claim);
  LeaseBook book;
  book.lead(Term{1}, LogIndex{1}, LogIndex{1});
  book.allow_for_slow_work(start + seconds(4), seconds(2), before);
  claim.lease = milliseconds(300);
  claim.ends = start + seconds(5);
  machine::LockTable after;
  after.put(claim);
  EXPECT_TRUE(book.take_over(start + milliseconds(4500), after, 1).empty());
  EXPECT_EQ(book.take_over(claim.ends, after, 1).size(), 1U);
}

TEST(Leases, SlowWorkBeforeARenewalPostponesNothing) {
  const ClusterTime start{};
  machine::Lock claim;
  claim.name = "a";
  claim.token = 1;
  claim.lease = milliseconds(300);
  claim.ends = start + milliseconds(4100);
  machine::LockTable before;
  before.put(claim);
  LeaseBook book;
  book.lead(Term{1}, LogIndex{1}, LogIndex{1});
  book.allow_for_slow_work(start + seconds(4), seconds(2), before);
  book.tell(claim, start + milliseconds(4400));
  claim.ends = start + seconds(5);
  machine::LockTable after;
  after.put(claim);
  EXPECT_EQ(book.take_over(start + milliseconds(4400), after, 1).size(), 1U);
}

TEST(Leases, ANewLeaderPromisesNothingWhileAnExpiryWaitsForATransaction) {
  Cluster cluster(3);
  const std::uint64_t first = elect_and_lock(cluster, seconds(2));
  cluster.pass(seconds(1));
  ASSERT_EQ(entries_of_renewal(cluster, first), 1U);
  cluster.pass(seconds(2));
  const commit::Prepare prepare{.node = 9, .part = machine::Transaction{}, .guard = machine::Guard{"a", 1}};
  cluster.ask(first, commit::request({}, {prepare}));
  cluster.pass(milliseconds(200));
  cluster.cut(first);
  const std::uint64_t second = cluster.elect();
  ASSERT_TRUE(cluster.node(second).machine().ledger().is_release_queued("a"));
  const ClientRef client = cluster.ask(second, machine::Query{machine::LockGet{"a"}});
  cluster.settle();
  ASSERT_TRUE(cluster.answer(client) && cluster.answer(client)->outcome);
  EXPECT_EQ(std::get<machine::Locked>(*cluster.answer(client)->outcome).left, milliseconds(1));
}

TEST(Leases, EndInAClusterOfOneThatNobodyWakes) {
  Cluster cluster(1);
  const std::uint64_t only = cluster.elect();
  for (int i = 0; i < 40; ++i)
    cluster.ask(only,
                machine::Request{{}, machine::LockAcquire{"l" + std::to_string(i), "", seconds(1), {}}});
  cluster.settle();
  ASSERT_EQ(held_at(cluster, only), 40U);
  // From here on it is asked when it wants to be, and not else.
  for (int i = 0; i < 100 && cluster.wake_at(only) != kNever; ++i) {
    cluster.tick(std::max(cluster.wake_at(only) - cluster.now().monotonic, Duration{}));
    cluster.settle();
    if (held_at(cluster, only) == 0) break;
  }
  EXPECT_EQ(held_at(cluster, only), 0U);
}

TEST(Leases, WhoStandsInLineHearsOfItsTurnAtOnce) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  cluster.ask(leader, lock(seconds(60)));
  const ClientRef second = cluster.ask(leader, lock(seconds(60), seconds(60)));
  cluster.settle();
  const std::uint64_t token = std::get<machine::InLine>(*cluster.answer(second)->outcome).token;
  const ClientRef turn = cluster.ask(leader, machine::Query{machine::LockAwait{"a", token}});
  cluster.settle();
  EXPECT_FALSE(cluster.answer(turn)) << "it is kept";
  cluster.ask(leader, machine::Request{{}, machine::LockRelease{"a", 1}});
  cluster.settle();
  ASSERT_TRUE(cluster.answer(turn) && cluster.answer(turn)->outcome);
  EXPECT_TRUE(std::holds_alternative<machine::Locked>(*cluster.answer(turn)->outcome));

  const ClientRef third = cluster.ask(leader, lock(seconds(60), seconds(60)));
  cluster.settle();
  const std::uint64_t last = std::get<machine::InLine>(*cluster.answer(third)->outcome).token;
  const ClientRef asks = cluster.ask(leader, machine::Query{machine::LockAwait{"a", last}});
  cluster.pass(milliseconds(800));
  ASSERT_TRUE(cluster.answer(asks) && cluster.answer(asks)->outcome) << "it is not kept for ever";
  EXPECT_TRUE(std::holds_alternative<machine::InLine>(*cluster.answer(asks)->outcome));
}

TEST(Leases, WhoWatchesALockHearsOfEachNewHolderAtOnce) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  const auto watch = [&](machine::HolderSeen seen) {
    return cluster.ask(leader, machine::Query{machine::LockGet{"a", std::move(seen)}});
  };
  const auto holder = [&](ClientRef client) -> std::string {
    const auto answer = cluster.answer(client);
    if (!answer) return "waits";
    if (!answer->outcome) return std::string(name(answer->outcome.error().code));
    const machine::Lock& lock = std::get<machine::Locked>(*answer->outcome).lock;
    return std::to_string(lock.token) + " " + lock.owner;
  };
  const ClientRef free = watch({});
  cluster.settle();
  EXPECT_EQ(holder(free), "waits") << "it knows that nobody holds it";
  cluster.ask(leader, lock(seconds(60)));
  cluster.settle();
  EXPECT_EQ(holder(free), "1 me");
  const ClientRef held = watch({1, "me"});
  cluster.settle();
  EXPECT_EQ(holder(held), "waits");
  cluster.ask(leader, machine::Request{{}, machine::LockRenew{"a", 1, seconds(60), "at work"}});
  cluster.settle();
  EXPECT_EQ(holder(held), "1 at work");
  const ClientRef renamed = watch({1, "at work"});
  cluster.ask(leader, machine::Request{{}, machine::LockRelease{"a", 1}});
  cluster.settle();
  EXPECT_EQ(holder(renamed), "not-found");
  const ClientRef idle = watch({});
  cluster.pass(milliseconds(800));
  EXPECT_EQ(holder(idle), "not-found") << "it is not kept for ever";
}

}  // namespace
}  // namespace pawl::node
