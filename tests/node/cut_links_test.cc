// While some links are cut, the nodes that reach the most voters lead. Nodes that merely fail move nothing
// else.

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "core/machine/commit/ledger.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

Ask take_two_numbers(GroupId home, GroupId other) {
  const auto step = [](GroupId group) {
    return machine::SequenceReserve{name_in(group), 1, machine::OnMissing::Create};
  };
  return machine::Request{{}, machine::Transaction{{}, {step(home), step(other)}}};
}

TEST(CutLinks, EveryNodeCommitsAcrossGroupsAndLeadershipReturnsAfterwards) {
  for (const bool is_two_way : {false, true}) {
    Nodes nodes = settled(3);
    const Leaderships before = leaderships(nodes);
    nodes.cut_link(1, 2);
    if (is_two_way) nodes.cut_link(2, 1);
    nodes.pass(seconds(5));
    EXPECT_EQ(nodes.node(3).count_led(), kGroups);
    for (std::uint64_t id = 1; id <= 3; ++id)
      EXPECT_TRUE(nodes.call(id, take_two_numbers({1}, {3})).outcome.has_value()) << id;
    const Term term = nodes.raft(3, {1}).term();
    nodes.pass(seconds(10));
    EXPECT_EQ(nodes.raft(3, {1}).term(), term);
    nodes.heal();
    nodes.pass(seconds(5));
    EXPECT_EQ(leaderships(nodes), before);
  }
}

TEST(CutLinks, AHoldIsResolvedThoughItsLeaderCannotReachTheHomeGroup) {
  Nodes nodes = settled(3);
  const GroupId home{1};
  const GroupId other{3};
  const std::uint64_t coordinator = nodes.leader(other);
  ASSERT_NE(nodes.leader(home), coordinator);
  nodes.cut_link(coordinator, nodes.leader(home));
  // The Prepare for the home group is lost, and the other one takes a hold.
  nodes.ask(coordinator, take_two_numbers(home, other));
  nodes.pass(milliseconds(50));
  const auto has_hold = [&] { return nodes.node(coordinator).group(other).machine().ledger().has_holds(); };
  ASSERT_TRUE(has_hold());
  nodes.pass(seconds(20));
  EXPECT_FALSE(has_hold());
  EXPECT_TRUE(nodes.call(coordinator, take_two_numbers(home, other)).outcome.has_value());
}

TEST(CutLinks, TheOnlyNodeWithAllItsLinksLeadsWhateverThePriorities) {
  Nodes nodes = settled(5, [] {
    Options options;
    options.replicas = 5;
    return options;
  }());
  set_priority(nodes, 1, 9);
  set_priority(nodes, 3, 5);
  nodes.cut_link(1, 2);
  nodes.cut_link(4, 3);
  nodes.pass(seconds(5));
  EXPECT_EQ(nodes.node(5).count_led(), kGroups);
  nodes.heal();
  nodes.pass(seconds(5));
  EXPECT_EQ(nodes.node(1).count_led(), kGroups);
}

TEST(CutLinks, ANodeThatFailsAndReturnsMovesOnlyItsOwnGroups) {
  Nodes nodes = settled(3);
  const auto terms_of = [&](const std::vector<GroupId>& groups) {
    std::vector<Term> terms;
    for (const GroupId id : groups) terms.push_back(nodes.raft(1, id).term());
    return terms;
  };
  std::vector<GroupId> others;
  for (GroupId id; id.value < kGroups; id = id.next())
    if (nodes.leader(id) != 3) others.push_back(id);
  const std::vector<Term> before = terms_of(others);
  // Node 1 notices half a second before node 2, both times.
  for (const bool fails : {true, false}) {
    nodes.heal();
    nodes.cut_link(3, fails ? 1 : 2);
    nodes.cut_link(fails ? 1 : 2, 3);
    nodes.pass(milliseconds(500));
    fails ? nodes.cut(3) : nodes.heal();
    nodes.pass(seconds(5));
  }
  EXPECT_EQ(terms_of(others), before);
}

TEST(CutLinks, ANodeOfAnOlderVersionCountsAsEquallyConnected) {
  const raft::Configuration members{.voters = {{1}, {2}, {3}}, .outgoing = {}};
  Liveness liveness(seconds(1));
  for (Instant now; now < Instant{} + seconds(10); now = now + milliseconds(500)) {
    liveness.hear({2}, now, Pulse{.can_lead = true});
    liveness.hear({3}, now, Pulse{.can_lead = true, .reach = 2});
    liveness.count_reach(members, {1});
  }
  EXPECT_EQ(liveness.reach(), 3U);
  EXPECT_EQ(liveness.reach_of({2}), Reach::Equal);
  EXPECT_EQ(liveness.reach_of({3}), Reach::Smaller);
}

}  // namespace
}  // namespace pawl::node
