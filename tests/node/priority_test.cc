// Goal: of the nodes that can lead, one of the highest priority does, and equals leave each other alone.
// Method: stories of three nodes, with one group and with seven.

#include <gtest/gtest.h>

#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

Nodes of_one_group() {
  Nodes nodes(3, Options{});
  nodes.pass(seconds(3));
  return nodes;
}

TEST(Priority, TheHighestThatIsThereLeads) {
  for (auto* make : {+[] { return of_one_group(); }, +[] { return settled(3); }}) {
    Nodes nodes = make();
    const auto expect_leader_of_all = [&](std::uint64_t node) {
      nodes.pass(seconds(5));
      EXPECT_EQ(nodes.node(node).count_led(), nodes.node(node).group_count()) << node;
    };
    set_priority(nodes, 2, 2);
    expect_leader_of_all(2);
    set_priority(nodes, 3, 9);
    expect_leader_of_all(3);
    nodes.cut(3);
    expect_leader_of_all(2);
    nodes.heal();
    expect_leader_of_all(3);
  }
}

TEST(Priority, EqualsLeaveEachOtherAlone) {
  Nodes nodes = of_one_group();
  set_priority(nodes, 2, 5);
  const Term term = nodes.raft(2, kFirstGroup).term();
  set_priority(nodes, 1, 5);
  EXPECT_EQ(nodes.leader(kFirstGroup), 2U);
  EXPECT_EQ(nodes.raft(2, kFirstGroup).term(), term);
}

TEST(Priority, EqualsShareWhatALowerOneDoesNotLead) {
  Nodes nodes = settled(3);
  set_priority(nodes, 1, 0);
  EXPECT_EQ(leaderships(nodes), (Leaderships{{2, 3}, {3, 3}}));
  EXPECT_NE(nodes.leader(kFirstGroup), 1U);
}

TEST(Priority, WhoCannotLeadIsNotAskedTo) {
  for (const Input& trouble : {Input{DiskRoom{0}}, Input{Retire{}}}) {
    Nodes nodes = of_one_group();
    set_priority(nodes, 3, 9);
    nodes.give(3, trouble);
    nodes.pass(seconds(8));
    const std::uint64_t leader = nodes.leader(kFirstGroup);
    ASSERT_TRUE(leader == 1 || leader == 2);
    const Term term = nodes.raft(leader, kFirstGroup).term();
    // Before a hand-over the leader would hold requests back.
    for (int call = 0; call < 500; ++call) {
      const ClientRef client = nodes.ask(leader, take_number("a"));
      nodes.pass(milliseconds(10));
      ASSERT_NE(nodes.answer_to(client), nullptr) << call;
    }
    EXPECT_EQ(nodes.raft(leader, kFirstGroup).term(), term);
  }
}

TEST(Priority, NoCallFailsWhenTheLeadGoesToAHigherOne) {
  Nodes nodes = of_one_group();
  set_priority(nodes, 3, 9);
  nodes.cut(3);
  nodes.pass(seconds(3));
  nodes.heal();
  std::vector<ClientRef> clients;
  for (std::uint64_t call = 0; call < 3000; ++call) {
    clients.push_back(nodes.ask(1 + call % 2, take_number("a")));
    nodes.pass(milliseconds(1));
  }
  nodes.pass(milliseconds(100));
  EXPECT_EQ(nodes.leader(kFirstGroup), 3U);
  for (const ClientRef client : clients)
    ASSERT_TRUE(nodes.answer_to(client) && nodes.answer_to(client)->outcome);
}

TEST(Priority, StaysWithANodeAsLongAsItIsAMember) {
  raft::Configuration members{.voters = {{1}, {2}, {3}}, .outgoing = {}};
  EXPECT_EQ(Placement(members, 1, 3).annex_after(SetPriority{{2}, kPriorityUsual}), "");
  EXPECT_EQ(Placement(members, 1, 3).annex_after(SetPriority{{4}, 2}).error(),
            "node 4 is not a member; the members are 1, 2, 3");
  members.annex = Placement(members, 1, 3).annex_after(SetPriority{{3}, kPriorityMax}).value();
  members.voters = {{2}, {3}, {4}};
  EXPECT_EQ(Placement(members, 1, 3).foremost(members.voters), std::vector<NodeId>{{3}});
  members.voters = {{2}, {4}};
  members.annex = Placement(members, 1, 3).annex();
  members.voters = {{2}, {3}, {4}};
  EXPECT_EQ(Placement(members, 1, 3).foremost(members.voters), members.voters);
}

}  // namespace
}  // namespace pawl::node
