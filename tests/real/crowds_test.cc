// Goal: who keeps the common queue long is a crowd, nobody else is, and nobody stays one for ever.
// Method: stories of accepted connections, with the time told.

#include "real/net/crowds.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

constexpr Sender kLoud = 1;
constexpr Sender kModest = 2;
constexpr std::size_t kLong = Crowds::kLongQueue;

struct Port {
  /// From the common queue. Returns how often the kernel would have been told.
  int take(std::size_t count, Sender sender, std::size_t behind) {
    int told = 0;
    for (std::size_t i = 0; i < count; ++i) told += crowds.came({sender, false, behind}, now) ? 1 : 0;
    return told;
  }
  void take_apart(std::size_t count, Sender sender, std::size_t behind) {
    for (std::size_t i = 0; i < count; ++i) crowds.came({sender, true, behind}, now);
  }
  void let_a_period_pass() {
    now = now + Crowds::kPeriod;
    EXPECT_EQ(take(2, kModest + 1, 0), 1);
  }

  Crowds crowds;
  Instant now = Instant{} + seconds(1000);
};

TEST(Crowds, NobodyIsOneWhileThePortKeepsUp) {
  Port port;
  EXPECT_EQ(port.take(100'000, kLoud, kLong - 1), 0);
  for (int burst = 0; burst < 100; ++burst) {
    EXPECT_EQ(port.take(Crowds::kMany - 1, kLoud, kLong), 0);
    EXPECT_EQ(port.take(1, kModest, 0), 0);
  }
}

TEST(Crowds, WhoFillsTheQueueIsOneAndWhoStandsBetweenIsNot) {
  Port port;
  int told = 0;
  for (int i = 0; i < 100; ++i) told += port.take(4, kLoud, kLong) + port.take(1, kModest, kLong);
  EXPECT_EQ(told, 1);
  EXPECT_EQ(port.crowds.senders(), std::vector{kLoud});
}

TEST(Crowds, OneThatIsApartShieldsNoOther) {
  Port port;
  port.take(Crowds::kMany, kLoud, kLong);
  for (std::size_t i = 0; i < Crowds::kMany; ++i) {
    port.take_apart(100, kLoud, kLong);
    port.take(1, kModest, kLong);
  }
  EXPECT_TRUE(port.crowds.has(kModest));
}

TEST(Crowds, OneThatGoesOnStaysApartAndOneThatOnlyStandsWithItDoesNot) {
  Port port;
  port.take(Crowds::kMany, kLoud, kLong);
  port.take(Crowds::kMany, kModest, kLong);
  port.let_a_period_pass();
  EXPECT_TRUE(port.crowds.has(kModest));
  for (int period = 0; period < 3; ++period) {
    port.take_apart(10'000, kLoud, kLong);
    port.take_apart(100, kModest, kLong);
    port.let_a_period_pass();
    EXPECT_EQ(port.crowds.senders(), std::vector{kLoud});
  }
}

TEST(Crowds, ABusyOneIsLetGoWhenThePortKeepsUpAgain) {
  Port port;
  port.take(Crowds::kMany, kLoud, kLong);
  port.let_a_period_pass();
  port.take_apart(10'000, kLoud, kLong - 1);
  port.let_a_period_pass();
  EXPECT_TRUE(port.crowds.senders().empty());
}

TEST(Crowds, AFloodOfLongAgoIsForgottenWithTheNextConnection) {
  Port port;
  port.take(1000, kLoud, kLong);
  port.now = port.now + Crowds::kPeriod * 2;
  EXPECT_EQ(port.take(1, kLoud, 0), 1);
  EXPECT_TRUE(port.crowds.senders().empty());
}

TEST(Crowds, ThereAreNoMoreThanTheKernelCanBeTold) {
  Port port;
  for (Sender sender = 0; sender < 1000; ++sender) port.take(Crowds::kMany, sender, kLong);
  EXPECT_EQ(port.crowds.senders().size(), Crowds::kCrowdsMax);
}

}  // namespace
}  // namespace pawl::real
