// Goal: who is needed for a quorum gets entries at once; the others get all of them, in their order and soon.

#include "real/host/thrift.h"

#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "core/node/command.h"
#include "real/auth/policy.h"

namespace pawl::real {
namespace {

using Frames = Thrift::Frames;

class Thrifty : public testing::Test {
 protected:
  /// How far voters 1, 2, ... are; 1 leads.
  void stand(std::initializer_list<std::uint64_t> matches) {
    std::vector<Thrift::Standing> voters;
    for (const std::uint64_t match : matches) voters.push_back({{voters.size() + 1}, {match}});
    thrift_.rank(voters);
  }
  Frames send(std::uint64_t to, const std::string& frame, std::size_t entries = 1) {
    raft::AppendRequest request{};
    request.entries.resize(entries);
    return thrift_.pass({{to}, {raft::Message(request)}}, {frame}, now_);
  }
  /// Node 3 is the one that can be done without, and "b" waits for it.
  void leave_node_3_behind() {
    stand({5, 5, 4});
    ASSERT_EQ(send(3, "a"), Frames{"a"}) << "after a rest nobody waits";
    ASSERT_EQ(send(3, "b"), Frames{});
    ASSERT_TRUE(thrift_.take_due(now_).empty());
  }
  void expect_due(std::uint64_t to, const Frames& frames) {
    const auto due = thrift_.take_due(now_);
    ASSERT_EQ(due.size(), 1U);
    EXPECT_EQ(due[0].to, NodeId{to});
    EXPECT_EQ(due[0].frames, frames);
    EXPECT_EQ(thrift_.wake_at(), kNever);
  }

  Thrift thrift_;
  Instant now_ = Instant{} + seconds(1);
};

TEST_F(Thrifty, WhatHasGatheredLeavesWithANewerEntry) {
  leave_node_3_behind();
  for (const char* frame : {"a", "b"}) EXPECT_EQ(send(2, frame), Frames{frame});
  now_ = now_ + Thrift::kPeriod;
  EXPECT_EQ(send(3, "c"), (Frames{"b", "c"}));
}

TEST_F(Thrifty, OrAloneIfNoneComes) {
  leave_node_3_behind();
  EXPECT_EQ(thrift_.wake_at(), now_ + Thrift::kWaitMax);
  now_ = thrift_.wake_at();
  expect_due(3, {"b"});
}

TEST_F(Thrifty, AQuestionForReadersDoesNotWait) {
  leave_node_3_behind();
  EXPECT_EQ(send(3, "are you there", 0), (Frames{"b", "are you there"}));
}

TEST_F(Thrifty, NorDoesTheAnswerToAForwardedRequest) {
  leave_node_3_behind();
  EXPECT_EQ(thrift_.pass({{3}, {node::ForwardedOutcome{}}}, {"answer"}, now_), (Frames{"b", "answer"}));
}

TEST_F(Thrifty, NorDoesTheAnnouncementOfChangedRights) {
  leave_node_3_behind();
  const auto delete_in = [&](std::string_view space) {
    Command command;
    command.requests = {
        {{}, store::operation({store::DeleteKeyRequest{.space = std::string(space), .key = "k"}})}};
    raft::AppendRequest request{};
    request.entries.emplace_back().command = std::make_shared<Command>(std::move(command));
    return thrift_.pass({{3}, {raft::Message(request)}}, {"deletion"}, now_);
  };
  EXPECT_EQ(delete_in("app"), Frames{});
  EXPECT_EQ(delete_in(auth::kPolicySpace), (Frames{"b", "deletion", "deletion"}));
}

TEST_F(Thrifty, WhoOvertakesASlowFollowerIsNeededAndStaysSo) {
  leave_node_3_behind();
  stand({6, 5, 6});
  expect_due(3, {"b"});
  stand({6, 6, 6});
  EXPECT_EQ(send(3, "c"), Frames{"c"});
  EXPECT_EQ(send(2, "c"), Frames{"c"});
  EXPECT_EQ(send(2, "d"), Frames{});
}

TEST_F(Thrifty, ALeaderWhoseDiskIsSlowNeedsBoth) {
  leave_node_3_behind();
  stand({5, 7, 6});
  expect_due(3, {"b"});
  for (const std::uint64_t to : {2U, 3U, 2U, 3U}) EXPECT_EQ(send(to, "c"), Frames{"c"});
}

TEST_F(Thrifty, WhoLeadsNoMoreKeepsNothingBack) {
  leave_node_3_behind();
  stand({});
  expect_due(3, {"b"});
  EXPECT_EQ(send(3, "c"), Frames{"c"});
}

TEST_F(Thrifty, OfFourThreeAreNeeded) {
  stand({5, 5, 4, 3});
  for (const std::uint64_t to : {2U, 3U, 4U, 2U, 3U}) EXPECT_EQ(send(to, "a"), Frames{"a"});
  EXPECT_EQ(send(4, "b"), Frames{});
}

}  // namespace
}  // namespace pawl::real
