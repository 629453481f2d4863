// `pawl health` calls a node safe to stop only when the responses prove it.

#include "real/cli/health.h"

#include <gtest/gtest.h>

#include "real/cli/member_checks.h"
#include "real/cli/member_list.h"

namespace pawl::real::cli {
namespace {

/// Three nodes with two groups, both led by node 1.
class HealthTest : public testing::Test {
 protected:
  HealthTest() {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      answers_.emplace_back().has_answered = true;
      v1::StatusReply& node = status(id);
      node.set_node_id(id);
      node.set_cluster_name("a");
      node.set_role(id == 1 ? v1::LEADER : v1::FOLLOWER);
      node.set_supported_level(5);
      node.set_group_count(2);
      v1::Group group;
      group.set_leader_id(1);
      group.set_term(4);
      group.set_voters(3);
      group.set_applied_index(100);
      for (std::uint64_t voter = 1; voter <= 3; ++voter) {
        v1::Member& member = *node.add_members();
        member.set_id(voter);
        member.set_standing(v1::VOTER);
        member.set_connected(true);
        group.add_nodes(voter);
        group.add_wanted_nodes(voter);
      }
      *node.add_groups() = group;
      *node.add_groups() = group;
    }
  }

  v1::StatusReply& status(std::uint64_t id) { return answers_.at(id - 1).status; }
  v1::Group& replica(std::uint64_t id) { return *status(id).mutable_groups(1); }
  Survey survey() const { return evaluate_survey(answers_, answers_); }
  int exit_code(const NodeSet& to_stop = {}) const {
    return report_health(Format::Text, survey(), to_stop).exit_code;
  }
  void expect_only_third_can_stop() const {
    EXPECT_EQ(exit_code(), 1);
    EXPECT_EQ(exit_code({1}), 1);
    EXPECT_EQ(exit_code({2}), 1);
    EXPECT_EQ(exit_code({3}), 0);
  }

  std::vector<NodeAnswer> answers_;
};

TEST_F(HealthTest, AnUpgradeIsNotFinalWhileTheLeaderIsOld) {
  EXPECT_EQ(old_nodes_text(survey()), "");
  status(2).set_supported_level(6);
  status(3).set_supported_level(6);
  EXPECT_EQ(old_nodes_text(survey()), "node 1 does not support feature level 6; upgrade it");
}

TEST_F(HealthTest, GrowingASingleGroupBeyondFiveNodesWarns) {
  status(1).set_group_count(1);
  EXPECT_EQ(growth_warning(status(1), MemberAction::Add), "");
  for (const std::uint64_t id : {4U, 5U}) status(1).add_members()->set_id(id);
  status(1).set_group_count(2);
  EXPECT_EQ(growth_warning(status(1), MemberAction::Add), "");
  status(1).set_group_count(1);
  EXPECT_TRUE(growth_warning(status(1), MemberAction::Add).contains("pawld recover --groups"));
  EXPECT_EQ(growth_warning(status(1), MemberAction::Remove), "");
}

TEST_F(HealthTest, OneOfThreeCanStop) {
  EXPECT_EQ(exit_code(), 0);
  EXPECT_EQ(exit_code({1}), 0);
  EXPECT_EQ(exit_code({1, 2}), 1);
  EXPECT_EQ(exit_code({4}), 64);
}

TEST_F(HealthTest, LagInAnyGroupCounts) {
  replica(3).set_applied_index(60);
  expect_only_third_can_stop();
  EXPECT_TRUE(render_members(Format::Json, status(1), survey()).contains(R"("lacks":40)"));
}

TEST_F(HealthTest, WritesDuringTheSurveyAreNoLag) {
  const auto first = answers_;
  replica(1).set_applied_index(500);
  EXPECT_TRUE(can_stop(evaluate_survey(first, answers_), {2}));
}

TEST_F(HealthTest, AReplicaThatIsCatchingUpDoesNotCount) {
  replica(3).set_catching_up(true);
  expect_only_third_can_stop();
}

TEST_F(HealthTest, AStalledDiskDoesNotCount) {
  status(3).set_disk_stalled(true);
  expect_only_third_can_stop();
}

TEST_F(HealthTest, ASlowDiskIsNamed) {
  status(3).set_slow_write_ms(1500);
  EXPECT_EQ(exit_code(), 0);
  EXPECT_TRUE(report_health(Format::Text, survey(), {})
                  .text.contains("the disk of node 3 is slow: a write took 1500 ms"));
}

TEST_F(HealthTest, AnUnreachableNodeDoesNotCount) {
  answers_.back() = {};
  expect_only_third_can_stop();
  EXPECT_TRUE(render_members(Format::Text, status(1), survey()).contains("unknown"));
}

TEST_F(HealthTest, NoNodeCanStopWhileVotersChange) {
  status(1).set_changing(true);
  for (std::uint64_t id = 1; id <= 3; ++id) EXPECT_EQ(exit_code({id}), 1);
}

TEST_F(HealthTest, ADeposedLeaderDoesNotServe) {
  replica(2).set_term(5);
  replica(2).set_leader_id(0);
  EXPECT_EQ(exit_code(), 2);
}

TEST_F(HealthTest, EndpointsOfTwoClustersAreAnError) {
  status(2).set_cluster_name("b");
  EXPECT_EQ(exit_code({1}), 69);
}

}  // namespace
}  // namespace pawl::real::cli
