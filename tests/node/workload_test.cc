// Goal: a group that is asked through one node alone is led there for a while, and no call fails for that.
// Method: stories of three nodes with seven groups; group 3 is node 1's.

#include <gtest/gtest.h>

#include <initializer_list>
#include <vector>

#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

class WorkloadOfAGroup : public ::testing::Test {
 protected:
  static constexpr GroupId kGroup{3};

  static Options following() {
    Options options;
    options.follow_requests = 50;
    options.follow_for = seconds(10);
    return options;
  }

  /// A call at each of the nodes every `pause`. Returns in how many terms the group was led meanwhile.
  std::uint64_t ask_through(std::initializer_list<std::uint64_t> askers, Duration how_long,
                            Duration pause = milliseconds(10), WhenNotLeader way = WhenNotLeader::Forward) {
    const Term before = nodes_.raft(1, kGroup).term();
    for (Duration spent; spent < how_long; spent = spent + pause) {
      for (const std::uint64_t node : askers) clients_.push_back(nodes_.ask(node, take_number(name_), way));
      nodes_.pass(pause);
    }
    return 1 + nodes_.raft(1, kGroup).term().value - before.value;
  }

  Nodes nodes_ = settled(3, following());
  std::string name_ = name_in(kGroup);
  std::vector<ClientRef> clients_;
};

TEST_F(WorkloadOfAGroup, DrawsItToTheNodeThatAloneIsAskedAndNoCallFails) {
  ASSERT_EQ(nodes_.leader(kGroup), 1U);
  EXPECT_EQ(ask_through({2}, seconds(8)), 2U);
  EXPECT_EQ(nodes_.leader(kGroup), 2U);
  EXPECT_EQ(ask_through({3}, seconds(3)), 2U) << "its clients have moved";
  EXPECT_EQ(nodes_.leader(kGroup), 3U);
  nodes_.pass(milliseconds(100));
  std::int64_t number = 0;
  for (const ClientRef client : clients_) {
    ASSERT_TRUE(nodes_.answer_to(client) && nodes_.answer_to(client)->outcome);
    EXPECT_EQ(std::get<machine::Reserved>(*nodes_.answer_to(client)->outcome).first, ++number);
  }
}

TEST_F(WorkloadOfAGroup, KeepsItOnlyForAWhileForThoseWhoCameSinceMayFollowIt) {
  ask_through({2}, seconds(3));
  ASSERT_EQ(nodes_.leader(kGroup), 2U);
  ask_through({2}, seconds(6));
  EXPECT_EQ(nodes_.leader(kGroup), 2U);
  for (int look = 0; look < 100; ++look) ask_through({nodes_.leader(kGroup)}, milliseconds(100));
  EXPECT_EQ(nodes_.leader(kGroup), 1U);
}

TEST_F(WorkloadOfAGroup, MovesNothingIfItIsSmallOrSharedOrRefused) {
  EXPECT_EQ(ask_through({2}, seconds(5), milliseconds(30)), 1U);
  EXPECT_EQ(ask_through({2, 3}, seconds(5)), 1U);
  EXPECT_EQ(ask_through({2, 2, 2, 2, 1}, seconds(5)), 1U);
  EXPECT_EQ(ask_through({2}, seconds(5), milliseconds(10), WhenNotLeader::Refuse), 1U);
}

TEST_F(WorkloadOfAGroup, CountsForLessThanPriorities) {
  ask_through({2}, seconds(3));
  ASSERT_EQ(nodes_.leader(kGroup), 2U);
  set_priority(nodes_, 2, 0);
  ASSERT_NE(nodes_.leader(kGroup), 2U);
  EXPECT_EQ(ask_through({2}, seconds(5)), 1U);
}

}  // namespace
}  // namespace pawl::node
