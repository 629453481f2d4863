// A sequence that follows the clock hands out times: each is that of the cluster's calendar, or, where this
// stands still or goes back, one more than the last.
#include <gtest/gtest.h>

#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

SequenceReserve time(std::int64_t count = 1) { return {"t", count, OnMissing::CreateFollowingClock}; }

TEST(Times, AreThoseOfTheCalendarAndNeverGoBack) {
  Story story;
  story.wall = WallTime{} + microseconds(5'000);
  EXPECT_EQ(text(story.ask(time())), "r0 5000..5000");
  EXPECT_EQ(text(story.ask(time())), "r1 5001..5001") << "in the same microsecond";
  story.wall = WallTime{} + microseconds(4'000);
  EXPECT_EQ(text(story.ask(time())), "r2 5002..5002") << "a calendar that goes back";
  story.wall = WallTime{} + microseconds(9'000) + nanoseconds(999);
  EXPECT_EQ(text(story.ask(time(3))), "r3 9000..9002");
  EXPECT_EQ(text(story.ask(SequenceReserve{"t", 1})), "r4 9003..9003") << "however it is asked";
}

TEST(Times, AreNothingThatCounts) {
  Story story;
  story.wall = WallTime{};
  story.ask(SequenceReserve{"n", 1, OnMissing::Create});
  EXPECT_EQ(text(story.ask(SequenceReserve{"n", 1, OnMissing::CreateFollowingClock})), "already-exists");
  EXPECT_EQ(text(story.ask(SequenceCreate{"t", {.follows_clock = true}})), "created r0 current 0");
  EXPECT_EQ(text(story.ask(SequenceCreate{"t", {}})), "already-exists");
  story.wall = WallTime{} + microseconds(7);
  EXPECT_EQ(text(story.ask(time())), "r1 7..7");
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "t", .restart = 1})), "exhausted") << "time is not set back";
  EXPECT_FALSE(validate(SequenceParameters{.increment = 2, .follows_clock = true}));
  EXPECT_FALSE(validate(SequenceParameters{.max = 9, .follows_clock = true}));
}

}  // namespace
}  // namespace pawl::machine
