// Goal: of all that call themselves by one number the right one is listened to, and what ends leaves nothing
// behind. Method: processes as values, which greet each other by hand.

#include "core/identity/acquaintances.h"

#include <gtest/gtest.h>

#include "core/base/member_id.h"
#include "core/node/group/inquiry.h"
#include "tests/identity/three.h"

namespace pawl::identity {
namespace {

struct Process : Acquaintances {
  Process(KnownCluster known, std::string where, std::uint64_t life)
      : Acquaintances(Membership(std::move(known)),
                      {.grpc_address = {}, .resp_address = where, .birth = {}, .life = life}, {}),
        machine(std::move(where)),
        connection{life} {}
  NodeId node() const { return membership().known().self.node; }
  std::expected<void, Rebuff> greet(Process& other) const {
    return other.greeted(connection, greeting_to(other.node()), machine);
  }

  std::string machine;
  /// As every other one calls the one that this process has opened.
  Connection connection;
};

void meet(Process& one, Process& other) {
  for (int round = 0; round < 2; ++round) {
    EXPECT_TRUE(one.greet(other));
    EXPECT_TRUE(other.greet(one));
  }
}

KnownCluster joiner(std::uint64_t node, const std::string& machine) {
  return first_start({.id = NodeId{node}, .peer = at(machine), .join = {at("m1")}}, 77).value();
}

const node::FromPeer kHeartbeat{kNobody, {node::Pulse{}}};
const node::FromPeer kQuestion{kNobody, {node::HowFar{}}};

class Acquainted : public testing::Test {
 protected:
  Acquainted() { meet(one_, two_); }
  Process one_{founder(1), "m1", 1};
  Process two_{founder(2), "m2", 2};
};

TEST_F(Acquainted, ANewMachineWithANumberThatIsTakenDisplacesNobody) {
  const Process stranger(joiner(2, "m9"), "m9", 9);
  ASSERT_TRUE(stranger.greet(one_));
  EXPECT_EQ(one_.member_at(NodeId{2}), NodeId{2});
  EXPECT_EQ(one_.greeting_of(NodeId{2})->resp_address, "m2");
  EXPECT_EQ(one_.links().at(NodeId{2}), at("m2"));
  EXPECT_FALSE(one_.hear(stranger.connection, kHeartbeat));
}

TEST_F(Acquainted, AWipedNodeIsANewcomerThoughItsOldConnectionNeverEnds) {
  Process wiped(first_start(line_of(2), 77).value(), "m2", 9);
  meet(one_, wiped);
  ASSERT_TRUE(wiped.greet(one_));
  EXPECT_EQ(one_.newcomers(), std::vector{later_member(NodeId{2}, 77)});
  one_.ended(wiped.connection);
  EXPECT_TRUE(one_.newcomers().empty());
}

// Seed 5619 of site/mishaps: the dead folder was taken in, and the living one removed for it.
TEST_F(Acquainted, ANewcomerThatDiedInSilenceIsNoneOnceTheMembersHaveChanged) {
  Process dead(first_start(line_of(2), 77).value(), "m2", 8);
  meet(one_, dead);
  ASSERT_TRUE(dead.greet(one_));
  Process next(first_start(line_of(2), 78).value(), "m2", 9);
  meet(one_, next);
  ASSERT_TRUE(next.greet(one_));
  const std::vector living{later_member(NodeId{2}, 78)};
  ASSERT_EQ(one_.newcomers(), living);

  const raft::Configuration members = one_.membership().founders();
  one_.follow(members, {.since = LogIndex{5}, .members = members});
  EXPECT_TRUE(one_.newcomers().empty()) << "until it shows that it lives";
  meet(one_, next);
  EXPECT_EQ(one_.newcomers(), living);
  one_.ended(next.connection);
  EXPECT_TRUE(one_.newcomers().empty());
}

TEST_F(Acquainted, ACopyTakesThePlaceOfItsOriginalOnlyWhereItSitsThere) {
  Process copy(founder(2), "m2", 9);
  ASSERT_TRUE(copy.greet(one_));
  EXPECT_FALSE(one_.hear(copy.connection, kQuestion));
  EXPECT_TRUE(one_.hear(two_.connection, kHeartbeat));
  meet(one_, copy);
  EXPECT_EQ(one_.hear(copy.connection, kQuestion).value().overtaken, std::vector{two_.connection});
  EXPECT_FALSE(one_.hear(two_.connection, kHeartbeat));
  EXPECT_EQ(two_.greet(one_).error(), Rebuff::NoMember);
}

TEST_F(Acquainted, WhoKnowsMoreIsLookedForWhereItSaysUnlessItIsStillWhereItWas) {
  KnownCluster known = founder(2);
  known.addresses[NodeId{2}] = at("m9");
  Process moved(known, "m9", 9);
  const raft::Configuration members = moved.membership().founders();
  moved.follow(members, {.since = LogIndex{5}, .members = members});
  one_.ended(two_.connection);
  ASSERT_TRUE(moved.greet(one_));
  EXPECT_EQ(one_.links().at(NodeId{2}), at("m9"));
  ASSERT_TRUE(two_.greet(one_));
  EXPECT_EQ(one_.links().at(NodeId{2}), at("m2"));
}

TEST_F(Acquainted, WhoAsksInIsAnsweredWhileItIsThere) {
  Process fourth(joiner(4, "0.0.0.0"), "m4", 9);
  meet(fourth, one_);
  EXPECT_EQ(one_.links().at(NodeId{4}), at("m4"));
  ASSERT_EQ(one_.guests().size(), 1U);
  EXPECT_EQ(one_.guests().front().folder, later_member(NodeId{4}, 77));
  one_.ended(fourth.connection);
  EXPECT_FALSE(one_.links().contains(NodeId{4}));
  EXPECT_TRUE(one_.guests().empty());
}

TEST_F(Acquainted, ANewcomerWithANumberThatNoNodeCanHaveEndsNobody) {
  Process odd(joiner((std::uint64_t{1} << 32U) + 7, "m4"), "m4", 9);
  meet(odd, one_);
  const raft::Configuration members = one_.membership().founders();
  one_.follow(members, {.since = LogIndex{5}, .members = members});
  EXPECT_TRUE(one_.newcomers().empty());
}

TEST_F(Acquainted, OnlySoManyAreAnsweredWhoAreNoMembers) {
  for (std::uint64_t node = 100; node < 116; ++node)
    EXPECT_TRUE(Process(joiner(node, "m4"), "m4", node).greet(one_));
  EXPECT_EQ(Process(joiner(116, "m4"), "m4", 116).greet(one_).error(), Rebuff::NoMember);
  EXPECT_EQ(one_.links().size(), 18U);
}

TEST_F(Acquainted, AnotherClusterIsNotListenedTo) {
  KnownCluster known = founder(3);
  known.record.members.front().number = 99;
  EXPECT_EQ(Process(known, "m3", 9).greet(one_).error(), Rebuff::OtherCluster);
  EXPECT_FALSE(one_.refusal());
  known = founder(3);
  known.groups = 2;
  EXPECT_EQ(Process(known, "m3", 9).greet(one_).error(), Rebuff::OtherGroups);
}

TEST(Acquaintances, ANodeOfTheLastReleaseIsAcceptedUnlessItsClusterIsNotFinalized) {
  struct Case {
    KnownCluster peer;
    wire::Levels levels;
    bool is_accepted;
  };
  const KnownCluster empty = first_start(line_of(2), 77).value();
  for (const Case& it : {Case{founder(2), {6, 6, 6}, true}, Case{founder(2), {6, 6, 5}, true},
                         Case{founder(2), {6, 5, 5}, false}, Case{founder(2), {6, 0, 0}, false},
                         Case{empty, {6, 5, 5}, true}, Case{empty, {5, 0, 0}, false}}) {
    for (const KnownCluster& own : {founder(1), first_start(line_of(1), 55).value()}) {
      Process node(own, "m1", 1);
      wire::Greeting greeting = Process(it.peer, "m2", 2).greeting_to(NodeId{1});
      greeting.levels = it.levels;
      const auto taken = node.greeted(Connection{2}, greeting, "m2");
      EXPECT_EQ(taken.has_value(), it.is_accepted) << it.levels.supported << " " << it.levels.directory;
      EXPECT_TRUE(taken || taken.error() == Rebuff::OtherLevel);
      EXPECT_EQ(node.membership().known().level, kOldestLevel);
    }
  }
}

TEST_F(Acquainted, WhoBeganAloneInTheSeatOfAMemberEnds) {
  Process alone(first_start({.id = NodeId{3}, .peer = at("m3"), .may_begin_alone = true}, 77).value(), "m3",
                9);
  EXPECT_EQ(one_.greet(alone).error(), Rebuff::OtherCluster);
  EXPECT_EQ(alone.refusal(), Refusal::TakenForMember);
}

TEST(Acquaintances, WhoListensEverywhereIsNotLookedForEverywhere) {
  KnownCluster known = guest(1, 55);
  known.addresses[NodeId{1}] = at("0.0.0.0");
  Process one(known, "m1", 1);
  Process two(guest(2, 77), "m2", 2);
  meet(one, two);
  EXPECT_EQ(two.links().at(NodeId{1}), at("m1"));
}

TEST(Acquaintances, ACopyFromBeforeTheBirthHasItsClustersGroupsOrKnowsThatItIsLeftBehind) {
  Process copy(first_start(line_of(3), 3).value(), "m3", 3);
  KnownCluster known = founder(1);
  known.groups = 4;
  Process one(known, "m1", 1);
  meet(copy, one);
  EXPECT_TRUE(copy.membership().is_left_behind());
  known.self = founder(2).self;
  Process two(known, "m2", 2);
  meet(copy, two);
  EXPECT_TRUE(copy.membership().has_begun());
  EXPECT_FALSE(copy.membership().is_left_behind());
  EXPECT_EQ(copy.membership().known().groups, 4U);
}

}  // namespace
}  // namespace pawl::identity
