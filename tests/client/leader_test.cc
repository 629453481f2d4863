// How a client finds the leader, stays with it, and leaves it.
#include <gtest/gtest.h>

#include "tests/client/story.h"

namespace pawl::client {
namespace {

using enum ErrorCode;

TEST(Leader, TheFirstNodeIsDrawnAndWhoAnswersIsAskedAgain) {
  Story story;
  EXPECT_EQ(story.begin(next()), "1->1");
  EXPECT_EQ(story.choices.labels, std::vector<std::string>{"client-endpoint"});
  EXPECT_EQ(story.answer(1, number(7)), "done 7");
  EXPECT_EQ(story.done.call, story.call);
  EXPECT_EQ(story.done.attempt_count, 1U);
  EXPECT_EQ(story.begin(next()), "2->1");
}

TEST(Leader, AHintIsFollowedAtOnceAndRemembered) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.refuse(1, NotLeader, NodeId{3}), "2->3");
  EXPECT_EQ(story.answer(2, number(1)), "done 1");
  EXPECT_EQ(story.done.attempt_count, 2U);
  EXPECT_EQ(story.client.leader(), NodeId{3});
  EXPECT_EQ(story.begin(next()), "3->3");
}

TEST(Leader, OneThatStandsStillIsLeftWhenAnotherNodeKnowsTheNext) {
  Story story({{1}, {2}, {3}}, milliseconds(50));
  EXPECT_EQ(story.begin(next_with_key()), "1->1");
  EXPECT_EQ(story.until_wake(), milliseconds(50));
  EXPECT_EQ(story.pass(milliseconds(50)), "2->2");
  EXPECT_TRUE(std::holds_alternative<machine::Query>(story.last.content));
  EXPECT_EQ(story.refuse(2, NotLeader, NodeId{1}), "");
  EXPECT_EQ(story.pass(milliseconds(50)), "3->3");
  EXPECT_EQ(story.lose(3, Sent::Maybe), "");
  EXPECT_EQ(story.pass(milliseconds(50)), "4->2");
  EXPECT_EQ(story.refuse(4, NotLeader, NodeId{3}), "5->3");
  EXPECT_EQ(story.answer(5, number(7)), "done 7");
}

TEST(Leader, WhatCannotBeRepeatedStaysWithOneThatStandsStill) {
  Story story({{1}, {2}}, milliseconds(50));
  EXPECT_EQ(story.begin(next()), "1->1");
  EXPECT_EQ(story.pass(milliseconds(50)), "2->2");
  EXPECT_EQ(story.refuse(2, NotFound), "") << "who leads answers; that is no answer to the call";
  EXPECT_EQ(story.begin(next()), "3->2");
  EXPECT_EQ(story.answer(1, number(7)), "done 7");
}

TEST(Leader, EachGroupHasItsOwn) {
  // In the first and the second of two.
  const Content bar = machine::SequenceGet{"bar"};
  const Content foo = machine::SequenceGet{"foo/1"};
  Story story;
  EXPECT_EQ(story.begin(foo), "1->1");
  story.client.received(story.now(),
                        {.attempt = {1}, .outcome = error(NotLeader), .leader = NodeId{3}, .groups = 2},
                        story.choices);
  EXPECT_EQ(story.actions(), "2->3");
  EXPECT_EQ(story.begin(bar), "3->2");
  EXPECT_EQ(story.refuse(3, NotLeader, NodeId{1}), "4->1");
  EXPECT_EQ(story.begin(foo), "5->3");
  EXPECT_EQ(story.begin(bar), "6->1");
}

TEST(Leader, AnotherGroupCountReplacesAllLeaders) {
  const Content bar = machine::SequenceGet{"bar"};
  const Content foo = machine::SequenceGet{"foo/1"};
  for (const std::uint64_t groups : {1U, 4U}) {
    Story story;
    const auto redirect = [&](std::uint64_t attempt, NodeId leader, std::uint64_t count) {
      story.client.received(
          story.now(), {.attempt = {attempt}, .outcome = error(NotLeader), .leader = leader, .groups = count},
          story.choices);
      return story.actions();
    };
    EXPECT_EQ(story.begin(foo), "1->1");
    EXPECT_EQ(redirect(1, NodeId{3}, 2), "2->3");
    EXPECT_EQ(story.client.leader(GroupId{1}), NodeId{3});
    // A restored cluster now runs at the same addresses.
    EXPECT_EQ(story.begin(bar), "3->2");
    EXPECT_EQ(redirect(3, NodeId{1}, groups), "4->1");
    EXPECT_NE(story.client.leader(GroupId{1}), NodeId{3});
    EXPECT_EQ(story.begin(bar), "5->1");
    EXPECT_EQ(story.begin(foo), groups == 1 ? "6->1" : "6->3");
  }
}

TEST(Leader, AFollowerThatForwardedTellsWhoLeads) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.answer(1, number(1), NodeId{2}), "done 1");
  EXPECT_EQ(story.begin(next()), "2->2");
}

TEST(Leader, WithoutAHintTheNodesAreAskedInTurnAndThenThereIsAPause) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.refuse(1, NotLeader), "2->2");
  EXPECT_EQ(story.refuse(2, NotLeader), "3->3");
  EXPECT_EQ(story.refuse(3, NotLeader), "");
  EXPECT_EQ(story.until_wake(), milliseconds(10));
  EXPECT_EQ(story.pass(milliseconds(9)), "");
  EXPECT_EQ(story.pass(milliseconds(1)), "4->1");
}

TEST(Leader, HintsThatLeadInACircleDoNotHoldTheClient) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.refuse(1, NotLeader, NodeId{2}), "2->2");
  EXPECT_EQ(story.refuse(2, NotLeader, NodeId{1}), "3->1");
  EXPECT_EQ(story.refuse(3, NotLeader, NodeId{2}), "") << "three nodes, three answers: a pause";
  EXPECT_EQ(story.pass(milliseconds(10)), "4->2") << "after it in turn, and so to the third node too";
  EXPECT_EQ(story.refuse(4, NotLeader, NodeId{1}), "5->1");
  EXPECT_EQ(story.refuse(5, NotLeader, NodeId{2}), "6->2");
  EXPECT_EQ(story.refuse(6, NotLeader, NodeId{1}), "");
  EXPECT_EQ(story.pass(milliseconds(20)), "7->3");
}

TEST(Leader, ANodeThatNamesItselfButRefusesIsNotBelieved) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.refuse(1, NotLeader, NodeId{1}), "2->2");
}

TEST(Leader, AHintOutsideTheKnownNodesIsNoHintUntilTheNodeIsAdded) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.refuse(1, NotLeader, NodeId{9}), "2->2");
  story.client.add_endpoint(NodeId{9});
  story.client.add_endpoint(NodeId{9});
  EXPECT_EQ(story.refuse(2, NotLeader, NodeId{9}), "3->9");
}

TEST(Leader, ALeaderThatCannotBeReachedIsLeft) {
  Story story;
  story.begin(next());
  story.answer(1, number(1), NodeId{3});
  EXPECT_EQ(story.begin(next()), "2->3");
  EXPECT_EQ(story.lose(2, Sent::No), "3->2");
  EXPECT_EQ(story.client.leader(), std::nullopt);
}

TEST(Leader, ALeavingNodeIsLeftAtOnceAndABusyOneIsGivenTime) {
  Story story;
  story.begin(next());
  EXPECT_EQ(story.refuse(1, ShuttingDown), "2->2");
  EXPECT_EQ(story.refuse(2, NotLeader, NodeId{3}), "3->3");
  EXPECT_EQ(story.refuse(3, Overloaded), "");
  EXPECT_EQ(story.pass(milliseconds(10)), "4->3") << "the leader is asked again: no other can serve";
}

TEST(Leader, TheOnlyNodeIsAskedAgainAfterEachPause) {
  Story story({NodeId{5}});
  EXPECT_EQ(story.begin(next()), "1->5");
  EXPECT_EQ(story.lose(1, Sent::No), "");
  EXPECT_EQ(story.pass(milliseconds(10)), "2->5");
  EXPECT_EQ(story.refuse(2, NotLeader), "");
  EXPECT_EQ(story.pass(milliseconds(20)), "3->5");
}

TEST(Leader, ALateAnswerToACallThatIsOverStillTeaches) {
  Story story;
  story.begin(next(), seconds(1));
  EXPECT_EQ(story.pass(seconds(1)), "done timed-out");
  EXPECT_EQ(story.answer(1, number(4), NodeId{2}), "");
  EXPECT_EQ(story.client.leader(), NodeId{2});
}

}  // namespace
}  // namespace pawl::client
