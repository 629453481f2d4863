// Goal: beside clients the parts of all states keep to one rate; nothing else is ever held.

#include "real/host/state_rate.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

constexpr Instant kStart = Instant{} + seconds(100);
constexpr std::uint64_t kPartBytes = 1000;
/// A part in 10 ms.
constexpr std::uint64_t kRate = 100 * kPartBytes;

node::ReadRows part(std::uint64_t number, std::uint64_t group = 0) {
  return {.reader = NodeId{2}, .part = number, .bytes = kPartBytes, .group = GroupId{group}};
}

TEST(StateRate, ThreeGroupsShareItInTurn) {
  StateRate rate(kRate);
  rate.served(kStart);
  for (std::uint64_t group = 0; group < 3; ++group) ASSERT_TRUE(rate.hold(part(1, group), kStart));
  std::uint64_t taken = 0;
  for (Instant now = kStart; now < kStart + milliseconds(895); now = now + milliseconds(1)) {
    while (const auto due = rate.take_due(now)) {
      EXPECT_EQ(due->group.value, taken++ % 3);
      ASSERT_TRUE(rate.hold(part(due->part + 1, due->group.value), now));
    }
  }
  EXPECT_EQ(taken, 90U);
}

TEST(StateRate, TheLoopIsWokenOnlyForWhatIsHeld) {
  StateRate rate(kRate);
  rate.served(kStart);
  rate.hold(part(1), kStart);
  ASSERT_TRUE(rate.take_due(kStart));
  EXPECT_EQ(rate.wake_at(), kNever);
  rate.hold(part(2), kStart);
  EXPECT_FALSE(rate.take_due(kStart));
  EXPECT_TRUE(rate.take_due(rate.wake_at()));
}

TEST(StateRate, WithoutClientsOrWithoutALimitNothingIsHeld) {
  StateRate rate(kRate);
  EXPECT_FALSE(rate.hold(part(1), kStart));
  rate.served(kStart);
  EXPECT_FALSE(rate.hold(part(1), kStart + StateRate::kClientsStay));
  StateRate no_limit(0);
  no_limit.served(kStart);
  EXPECT_FALSE(no_limit.hold(part(1), kStart));
}

TEST(StateRate, AStateThatBeginsAnewLeavesNoPartOfTheOldTryBehind) {
  StateRate rate(kRate);
  rate.served(kStart);
  EXPECT_TRUE(rate.hold(part(1), kStart));
  EXPECT_FALSE(rate.hold(part(0), kStart));
  EXPECT_EQ(rate.wake_at(), kNever);
}

}  // namespace
}  // namespace pawl::real
