// Goal: the oracles that look between the groups of a node object to what breaks their rules, and to nothing
// else. Method: calls, statuses and members by hand, as a broken node would show them.

#include "sim/pawl/oracle/between_groups.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/choice/stream.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/oracle/ways.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

std::string objector(const Findings& findings) {
  return findings.is_clean() ? "" : findings.violation()->oracle;
}

TEST(Roots, NamesHaveTheSlotsOfRedisCluster) {
  EXPECT_EQ(model::group_of_name("123456789", 16384), GroupId{0x31c3});
  EXPECT_EQ(model::group_of_name("foo", 16384), GroupId{12182});
  EXPECT_EQ(model::group_of_name("a{foo}b", 4), GroupId{2});
  EXPECT_EQ(model::group_of_name("foo/bar", 4), GroupId{2});
  const std::vector<std::string> names = probe_names(8);
  for (std::uint64_t group = 0; group < 8; ++group)
    EXPECT_EQ(model::group_of_name(names[group], 8), GroupId{group});
}

machine::Outcome page_with(const std::vector<std::string>& names, bool more) {
  machine::Listed page;
  for (const std::string& name : names) page.sequences.emplace_back().name = name;
  page.more = more;
  return page;
}

/// Of two groups: those that are asked answer so, and the node so.
std::string verdict_on_call(const node::Ask& ask,
                            const std::vector<std::pair<GroupId, machine::Outcome>>& parts,
                            const machine::Outcome& told) {
  Findings findings;
  Routing routing(2, 2, findings);
  routing.asked(NodeId{1}, ClientRef{7}, ask);
  for (const auto& [group, outcome] : parts) {
    routing.given(group, {ClientRef{7}, ask});
    routing.answered_by(group, {ClientRef{7}, outcome, kNobody});
  }
  routing.answered({ClientRef{7}, told, kNobody});
  routing.stepped(NodeId{1});
  return objector(findings);
}

TEST(Routing, ARequestIsAnsweredByTheGroupOfItsRoot) {
  const node::Ask ask = machine::Request{{}, machine::SequenceDelete{"foo"}};
  const machine::Outcome deleted = machine::Deleted{};
  EXPECT_EQ(verdict_on_call(ask, {{GroupId{1}, deleted}}, deleted), "");
  EXPECT_EQ(verdict_on_call(ask, {{GroupId{0}, deleted}}, deleted), oracle::kRouting);
  EXPECT_EQ(verdict_on_call(ask, {}, deleted), oracle::kRouting);
}

TEST(Routing, ALockWithASessionOfAnotherRootIsRefused) {
  const node::Ask ask =
      machine::Request{{}, machine::LockAcquire{"foo", "", seconds(1), {}}, machine::Guard{"door", 1}};
  const machine::Outcome deleted = machine::Deleted{};
  EXPECT_EQ(verdict_on_call(ask, {}, std::unexpected(Error{ErrorCode::InvalidArgument, {}})), "");
  EXPECT_EQ(verdict_on_call(ask, {{GroupId{1}, deleted}}, deleted), oracle::kRouting);
}

TEST(Routing, APageHoldsTheFirstNamesOfAllGroups) {
  const node::Ask ask = machine::Query{machine::SequenceList{"", std::nullopt, 2}};
  const std::pair first{GroupId{0}, page_with({"a", "c"}, false)};
  const std::pair second{GroupId{1}, page_with({"b"}, false)};
  EXPECT_EQ(verdict_on_call(ask, {first, second}, page_with({"a", "b"}, true)), "");
  EXPECT_EQ(verdict_on_call(ask, {first, second}, page_with({"a", "b"}, false)), oracle::kRouting);
  EXPECT_EQ(verdict_on_call(ask, {first, second}, page_with({"a", "c"}, true)), oracle::kRouting);
  EXPECT_EQ(verdict_on_call(ask, {first}, first.second), oracle::kRouting);
}

/// Three nodes of three groups, with an election timeout of 300 ms.
struct GroupsRig {
  static node::Options three_of_each() {
    node::Options options;
    options.raft.members.voters = {NodeId{1}, NodeId{2}, NodeId{3}};
    options.raft.self = NodeId{1};
    options.raft.election_timeout = milliseconds(300);
    options.groups = 3;
    return options;
  }
  GroupsRig() : groups(3, GroupStep{.status = machine.group(kFirstGroup).status(), .is_new = true}) {}
  GroupsStep step(std::uint64_t node, std::int64_t ms) const {
    const Instant now = Instant{} + milliseconds(ms);
    return {.node = NodeId{node},
            .now = now,
            .machine = machine,
            .groups = groups,
            .pulses = pulses,
            .wake_at = now};
  }

  Findings findings;
  node::Options options = three_of_each();
  Stream choices{1, "node.1"};
  node::Node machine{options, {}, Now{}, choices};
  BetweenGroups oracles{3, options, findings};
  std::vector<GroupStep> groups;
  std::vector<PulseHeard> pulses;
};

/// Group 1 rests from 0 on under node 2, and goes on doing so for some steps at `ms`.
std::string verdict_on_rest(std::int64_t ms, std::uint64_t later_life) {
  GroupsRig rig;
  node::Status& status = rig.groups[1].status;
  status.rests = true;
  status.raft.term = Term{1};
  status.raft.leader = NodeId{2};
  rig.pulses = {{.from = NodeId{2}, .life = 1, .at = Instant{}}};
  rig.oracles.vigil.stepped(rig.step(1, 0));
  rig.pulses.front().life = later_life;
  for (int steps = 0; steps < 4; ++steps) rig.oracles.vigil.stepped(rig.step(1, ms));
  return objector(rig.findings);
}

TEST(Vigil, NobodyRestsUnderALeaderThatIsGone) {
  EXPECT_EQ(verdict_on_rest(299, 1), "");
  EXPECT_EQ(verdict_on_rest(300, 1), oracle::kRest);
  EXPECT_EQ(verdict_on_rest(299, 2), oracle::kRest);
}

TEST(Vigil, GroupsWaitForTheirTurnAndNoLonger) {
  GroupsRig rig;
  rig.groups[2].wake_at = Instant{};
  for (int steps = 0; steps < 3; ++steps) rig.oracles.vigil.stepped(rig.step(1, 1));
  EXPECT_EQ(objector(rig.findings), "");
  rig.oracles.vigil.stepped(rig.step(1, 1));
  EXPECT_EQ(objector(rig.findings), oracle::kRest);
}

/// Node 1 leads group 1.
std::string verdict_in_the_end(std::uint64_t leader_of_2, bool rests, Duration quiet) {
  GroupsRig rig;
  for (std::uint64_t node = 1; node <= 3; ++node) {
    for (GroupStep& group : rig.groups) group.status.rests = rests;
    rig.groups[1].status.raft.role = node == 1 ? raft::Role::Leader : raft::Role::Follower;
    rig.groups[2].status.raft.role = node == leader_of_2 ? raft::Role::Leader : raft::Role::Follower;
    rig.oracles.repose.stepped(rig.step(node, 0));
  }
  rig.findings.begin_step(1, Event{.at = SimTime{} + quiet});
  rig.oracles.repose.judge();
  return objector(rig.findings);
}

TEST(Repose, GroupsThatAreLeftAloneRestAndShareTheLead) {
  EXPECT_EQ(verdict_in_the_end(2, true, seconds(600)), "");
  EXPECT_EQ(verdict_in_the_end(2, false, seconds(600)), oracle::kRest);
  EXPECT_EQ(verdict_in_the_end(1, true, seconds(600)), oracle::kSteward);
  EXPECT_EQ(verdict_in_the_end(0, true, seconds(600)), oracle::kSteward);
  EXPECT_EQ(verdict_in_the_end(1, false, seconds(1)), "") << "too soon to say";
}

TEST(Farewell, TheFirstGroupLetsAVoterGoLast) {
  const raft::Configuration before{.voters = {{1}, {2}, {3}}, .outgoing = {}};
  const raft::Configuration joint{.voters = {{1}, {2}}, .outgoing = before.voters};
  const raft::Configuration after{.voters = joint.voters, .outgoing = {}};
  for (const raft::Configuration* other : {&before, &joint, &after}) {
    Findings findings;
    Farewell farewell(findings);
    farewell.look(std::vector{&joint, &before});
    EXPECT_EQ(objector(findings), "");
    farewell.look(std::vector{&after, other});
    EXPECT_EQ(objector(findings), other == &after ? "" : oracle::kSteward);
  }
}

TEST(Ways, WhoWasServedAtOnceAsksThereAgain) {
  for (const std::uint64_t node : {1U, 2U}) {
    Ways ways;
    ways.learn_of_groups();
    ways.begin(GroupId{1});
    EXPECT_TRUE(ways.goes_to(NodeId{1}));
    ways.served_at_once();
    ways.begin(GroupId{2});
    EXPECT_TRUE(ways.goes_to(NodeId{2}));
    ways.begin(GroupId{1});
    EXPECT_EQ(ways.goes_to(NodeId{node}), node == 1);
  }
}

}  // namespace
}  // namespace pawl::sim
