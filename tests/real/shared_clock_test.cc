// Goal: times of the log's lines grow on each node, and follow what was heard of others. Method: the clock by
// itself, with clocks on the wall that a test sets.

#include "real/base/shared_clock.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

TEST(SharedClock, NoTwoTimesAreEqualWhateverTheWallSays) {
  SharedClock clock;
  EXPECT_EQ(clock.tick(100), 100);
  EXPECT_EQ(clock.tick(100), 101);
  EXPECT_EQ(clock.tick(50), 102) << "it was set back";
  EXPECT_EQ(clock.tick(200), 200);
}

TEST(SharedClock, ItFollowsAClockThatWasCorrected) {
  SharedClock clock;
  clock.tick(7200 * SharedClock::kAheadMax);
  EXPECT_EQ(clock.tick(100), 100);
  EXPECT_EQ(clock.tick(100), 101);
}

TEST(SharedClock, WhatFollowsOnAMessageIsLater) {
  SharedClock slow;
  slow.tick(100);
  slow.hear(500, 101);
  EXPECT_EQ(slow.tick(102), 501);
  slow.hear(300, 103);
  EXPECT_EQ(slow.tick(104), 502) << "an old one changes nothing";
}

TEST(SharedClock, AClockThatIsFarAheadIsNotFollowed) {
  SharedClock clock;
  clock.hear(1000 + SharedClock::kAheadMax + 1, 1000);
  clock.hear(INT64_MAX, 1000);
  clock.hear(INT64_MIN, 1000);
  EXPECT_EQ(clock.tick(1000), 1000);
}

}  // namespace
}  // namespace pawl::real
