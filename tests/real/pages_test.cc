// Goal: who watches a node over HTTP learns whether it lives, whether it can serve, and its figures in the
// form that Prometheus reads. Method: pages made from values.

#include "real/edges/http/pages.h"

#include <gtest/gtest.h>

namespace pawl::real::http {
namespace {

constexpr Instant kStart{seconds(1000).ns};

node::Event leader_is(NodeId leader) {
  return raft::Event{raft::RoleChanged{
      .from = raft::Role::Follower, .to = raft::Role::Follower, .term = Term{2}, .leader = leader}};
}

NodeStatus three_nodes() {
  NodeStatus status{.cluster = ClusterId{1}, .self = NodeId{1}, .node = {}, .members = {}};
  for (std::uint64_t id = 1; id <= 3; ++id)
    status.members.push_back(
        {.id = NodeId{id}, .peer_address = "", .client_addresses = {}, .is_connected = id != 3});
  return status;
}

TEST(Pages, ANodeIsReadyWhileItKnowsALeaderAndThroughAnElection) {
  Meter meter;
  const NodeStatus status = three_nodes();
  EXPECT_EQ(page_at("/livez", status, meter, kStart).status, 200);
  EXPECT_EQ(page_at("/readyz", status, meter, kStart).status, 503);
  meter.happened(leader_is(NodeId{2}), kFirstGroup, kStart);
  EXPECT_EQ(page_at("/readyz?verbose", status, meter, kStart + seconds(100)).status, 200);
  meter.happened(leader_is(kNobody), kFirstGroup, kStart + seconds(100));
  EXPECT_EQ(page_at("/readyz", status, meter, kStart + seconds(101)).status, 200);
  const Page page = page_at("/readyz", status, meter, kStart + seconds(102));
  EXPECT_EQ(page.status, 503);
  EXPECT_EQ(page.body, "no leader: this node reaches 2 of 3 members, including itself\n");
}

TEST(Pages, OfSeveralGroupsEachNeedsALeaderAndEachHasItsTime) {
  Meter meter;
  meter.expect_groups(3);
  meter.wait_for_leaders(seconds(5));
  const auto hear = [&](std::uint32_t group, NodeId leader, std::int64_t second) {
    meter.happened(leader_is(leader), GroupId{group}, kStart + seconds(second));
  };
  hear(0, NodeId{1}, 0);
  hear(1, NodeId{2}, 0);
  EXPECT_FALSE(meter.can_serve(kStart));
  hear(2, NodeId{3}, 0);
  hear(1, kNobody, 10);
  hear(2, kNobody, 13);
  hear(1, NodeId{1}, 14);
  hear(2, kNobody, 15);
  EXPECT_TRUE(meter.can_serve(kStart + seconds(17)));
  NodeStatus status = three_nodes();
  status.groups.resize(3);
  status.groups[0].leader = status.groups[1].leader = NodeId{1};
  EXPECT_EQ(page_at("/readyz", status, meter, kStart + seconds(18)).body,
            "no leader in 1 of 3 groups: this node reaches 2 of 3 members, including itself\n");
}

TEST(Pages, AStepCountsForWhatItDid) {
  Meter meter;
  node::NodeEffects effects;
  meter.stepped(milliseconds(1), effects);
  effects.write.parts.emplace_back().log.append.emplace_back();
  meter.stepped(milliseconds(1), effects);
  effects.events.push_back({.group = kFirstGroup, .events = {node::Applied{}}});
  meter.stepped(milliseconds(1), effects);
  const std::string text = page_at("/metrics", three_nodes(), meter, kStart).body;
  for (const char* line : {"pawl_step_seconds_count 3\n", "pawl_append_step_seconds_count 2\n",
                           "pawl_apply_step_seconds_count 1\n"})
    EXPECT_TRUE(text.contains(line)) << line;
}

TEST(Pages, FiguresAreWhatHappened) {
  Meter meter;
  meter.answered(machine::Outcome{});
  meter.answered(std::unexpected(Error{ErrorCode::Overloaded, ""}));
  meter.answered(std::unexpected(Error{ErrorCode::Overloaded, ""}));
  meter.writes(PersistSeq{1}, kStart);
  meter.writes(PersistSeq{2}, kStart);
  meter.persisted(PersistSeq{1}, kStart + microseconds(100));
  meter.persisted(PersistSeq{2}, kStart + seconds(3600));
  meter.asked(machine::Request{.key = {}, .operation = machine::LockRelease{}});
  meter.asked(machine::Query{machine::SequenceList{}});
  meter.waited(milliseconds(1));
  NodeStatus status = three_nodes();
  status.node.raft.role = raft::Role::Leader;
  status.node.raft.last = LogIndex{9};
  status.members[1].match = LogIndex{5};
  status.fills = {{"waiting_bytes", 3, 4}};
  const std::string text = page_at("/metrics", status, meter, kStart).body;
  for (const char* line :
       {"pawl_answers_total{outcome=\"done\"} 1\n", "pawl_answers_total{outcome=\"overloaded\"} 2\n",
        "pawl_member_connected{member=\"3\"} 0\n", "pawl_log_write_seconds_bucket{le=\"6.4e-05\"} 0\n",
        "pawl_log_write_seconds_bucket{le=\"0.000128\"} 1\n",
        "pawl_log_write_seconds_bucket{le=\"+Inf\"} 2\n", "pawl_log_write_seconds_count 2\n",
        "pawl_requests_total{kind=\"lock_release\"} 1\n", "pawl_requests_total{kind=\"list\"} 1\n",
        "pawl_request_seconds_count 1\n", "pawl_member_lag_entries{member=\"2\"} 4\n",
        "pawl_limit_used{limit=\"waiting_bytes\"} 3\n", "pawl_limit_max{limit=\"waiting_bytes\"} 4\n",
        "# TYPE pawl_log_write_seconds histogram\n"}) {
    EXPECT_NE(text.find(line), std::string::npos) << line << text;
  }
}

TEST(Pages, WhoIsLostIsToldWhatThereIs) {
  const Page page = page_at("/", three_nodes(), Meter{}, kStart);
  EXPECT_EQ(page.status, 404);
  EXPECT_EQ(page.body, "not found; use /livez, /readyz or /metrics\n");
}

}  // namespace
}  // namespace pawl::real::http
