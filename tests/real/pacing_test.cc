// Goal: asks wait only for a batch that is under way, and never for long.

#include "real/host/pacing.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

constexpr Instant kNow = Instant{} + seconds(1);

TEST(Pacing, AsksWaitUntilTheLastBatchIsCommitted) {
  Pacing pacing;
  EXPECT_FALSE(pacing.should_hold(kNow, 1));
  pacing.proposed({5});
  pacing.committed({4}, true);
  EXPECT_TRUE(pacing.should_hold(kNow, 1));
  pacing.committed({5}, true);
  EXPECT_FALSE(pacing.is_holding()) << "the loop does not sleep";
  EXPECT_FALSE(pacing.should_hold(kNow, 1));
}

TEST(Pacing, ManyWaitForTheDiskAlone) {
  Pacing pacing;
  pacing.proposed({5});
  EXPECT_FALSE(pacing.should_hold(kNow, Pacing::kManyAsks));
  pacing.writes({1});
  pacing.writes({2});
  EXPECT_TRUE(pacing.should_hold(kNow, Pacing::kManyAsks));
}

TEST(Pacing, WithSeveralGroupsUntilTheLastChangeIsAnswered) {
  Pacing pacing(16);
  pacing.asked({7});
  pacing.answered({6}, kNow);
  EXPECT_TRUE(pacing.should_hold(kNow, Pacing::kManyAsks));
  pacing.answered({7}, kNow);
  EXPECT_FALSE(pacing.should_hold(kNow, 1));
}

TEST(Pacing, BehindALargeBatchOfSeveralGroupsAMomentForItsClients) {
  const Instant answered_at = kNow + milliseconds(3);
  Pacing pacing(16);
  ASSERT_FALSE(pacing.should_hold(kNow, 100));
  for (std::uint64_t client = 1; client <= 100; ++client) pacing.asked({client});
  EXPECT_TRUE(pacing.should_hold(kNow, 30));
  EXPECT_TRUE(pacing.should_hold(answered_at, 30));
  pacing.answered({100}, answered_at);
  EXPECT_TRUE(pacing.should_hold(answered_at, 129));
  pacing.committed({}, false);
  EXPECT_EQ(pacing.hold_until(), answered_at + microseconds(750)) << "the loop sleeps meanwhile";
  EXPECT_FALSE(Pacing(pacing).should_hold(answered_at, 130)) << "all are back";
  EXPECT_FALSE(Pacing(pacing).should_hold(pacing.hold_until(), 30)) << "they do not come";
}

TEST(Pacing, NotForWhatWillNeverBe) {
  Pacing pacing;
  pacing.proposed({5});
  pacing.committed({4}, false);
  EXPECT_FALSE(pacing.should_hold(kNow, 1));
}

TEST(Pacing, NorLongForADiskThatHangs) {
  Pacing pacing;
  pacing.writes({1});
  EXPECT_FALSE(pacing.should_hold(kNow, 1));
  pacing.writes({2});
  EXPECT_TRUE(pacing.should_hold(kNow, 1));
  EXPECT_EQ(pacing.hold_until(), kNow + Pacing::kHoldMax);
  EXPECT_FALSE(pacing.should_hold(kNow + Pacing::kHoldMax, 1));
}

}  // namespace
}  // namespace pawl::real
