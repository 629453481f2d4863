// Goal: asks wait only for a batch that is under way, and never for long.

#include "real/host/pacing.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

constexpr Instant kNow = Instant{} + seconds(1);

TEST(Pacing, AsksWaitUntilTheLastBatchIsCommitted) {
  Pacing pacing;
  EXPECT_FALSE(pacing.should_hold(kNow));
  pacing.proposed({5});
  pacing.committed({4}, true);
  EXPECT_TRUE(pacing.should_hold(kNow));
  pacing.committed({5}, true);
  EXPECT_FALSE(pacing.is_holding()) << "the loop does not sleep";
  EXPECT_FALSE(pacing.should_hold(kNow));
}

TEST(Pacing, NotForWhatWillNeverBe) {
  Pacing pacing;
  pacing.proposed({5});
  pacing.committed({4}, false);
  EXPECT_FALSE(pacing.should_hold(kNow));
}

TEST(Pacing, NorLongForADiskThatHangs) {
  Pacing pacing;
  pacing.writes({1});
  EXPECT_FALSE(pacing.should_hold(kNow));
  pacing.writes({2});
  EXPECT_TRUE(pacing.should_hold(kNow));
  EXPECT_EQ(pacing.hold_until(), kNow + Pacing::kHoldMax);
  EXPECT_FALSE(pacing.should_hold(kNow + Pacing::kHoldMax));
}

}  // namespace
}  // namespace pawl::real
