// The transitions that joint consensus allows. Mutants 520 to 528 cover the oracle's timing rules.

#include "sim/pawl/oracle/member_changes.h"

#include <gtest/gtest.h>

namespace pawl::sim {
namespace {

TEST(MemberChanges, VotersChangeOnlyThroughAJointConfiguration) {
  const raft::Configuration before{.voters = {{1}, {2}, {3}}, .outgoing = {}};
  const raft::Configuration after{.voters = {{1}, {4}, {5}}, .outgoing = {}};
  const raft::Configuration joint{.voters = after.voters, .outgoing = before.voters};
  EXPECT_EQ(illegal_transition(before, joint), "");
  EXPECT_EQ(illegal_transition(joint, after), "");
  EXPECT_EQ(illegal_transition(before, {.voters = before.voters, .outgoing = {}, .learners = {{4}}}), "");
  EXPECT_NE(illegal_transition(before, after), "");
  EXPECT_NE(illegal_transition(after, joint), "");
  EXPECT_NE(illegal_transition(joint, joint), "");
  EXPECT_NE(illegal_transition(joint, before), "");
}

}  // namespace
}  // namespace pawl::sim
