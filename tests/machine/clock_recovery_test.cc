// What the state machine does after the voters' clocks were a year ahead, and after an outage.
#include <gtest/gtest.h>

#include "tests/machine/store_story.h"

namespace pawl::store {
namespace {

class ClockRecovery : public testing::Test {
 protected:
  static constexpr Duration kYear = seconds(365 * 86400);

  std::vector<machine::Outcome> apply(const std::vector<machine::Request>& requests, Duration outage = {}) {
    std::vector<machine::Outcome> outcomes;
    story.index = story.index.next();
    story.machine.apply(
        {.index = story.index, .now = story.now, .wall = story.wall, .rules = {level}, .outage = outage},
        requests, outcomes);
    return outcomes;
  }
  std::int64_t wall_ms() const { return story.wall.ns / 1'000'000; }
  std::string next_under(const std::string& key) {
    return status_of(apply({{key, machine::draw("orders")}}).at(0));
  }
  /// Returns the idempotency key of a client that shared the wrong clock.
  std::string jump_ahead_and_back() {
    story.wall = story.wall + kYear;
    const std::string key = machine::key_of_time(wall_ms());
    EXPECT_EQ(next_under(key), "ok");
    story.wall = story.wall - kYear;
    return key;
  }
  std::optional<KeyValue> set_for_an_hour() {
    const SetKeyRequest set{.key = "a", .expire_at_ms = static_cast<std::uint64_t>(wall_ms()) + 3'600'000};
    EXPECT_TRUE(apply({{{}, operation({set})}}).at(0));
    return story.reply(GetKeyRequest{.key = "a"}).entry;
  }

  StoreStory story;
  FeatureLevel level = kSupportedLevel;
};

TEST_F(ClockRecovery, AnAbsoluteExpiryCountsFromTheCurrentClocksAndTimestampsStayAhead) {
  jump_ahead_and_back();
  const auto entry = set_for_an_hour();
  ASSERT_TRUE(entry);
  EXPECT_EQ(entry->ttl_ms, 3'600'000U);
  EXPECT_GE(entry->timestamp, static_cast<std::uint64_t>((story.wall + kYear).ns / 1000));
  EXPECT_TRUE(story.restart());
  EXPECT_EQ(story.machine.head().last_written(), story.wall);
  story.pass(kYear + seconds(1));
  apply({});
  EXPECT_EQ(story.machine.head().lagging_clock, WallTime{});
}

TEST_F(ClockRecovery, EntriesOfLevel2ReplayAsTheyDid) {
  level = kNoLevel;
  jump_ahead_and_back();
  EXPECT_FALSE(set_for_an_hour());
  EXPECT_EQ(story.machine.head().lagging_clock, WallTime{});
}

TEST_F(ClockRecovery, AnIdempotencyKeyFromTheWrongTimeDoesNotExpireTheCorrectOnes) {
  const std::string ahead = jump_ahead_and_back();
  const std::string old = machine::key_of_time(wall_ms());
  EXPECT_EQ(next_under(old), "ok");
  story.pass(story.retention.time * 2);
  EXPECT_EQ(next_under(old), "key-expired");
  EXPECT_EQ(next_under(machine::key_of_time(wall_ms())), "ok");
  EXPECT_EQ(next_under(ahead), "ok");
  EXPECT_EQ(story.get("orders"), "r2 current 3");
  story.pass(kYear);
  EXPECT_EQ(next_under(ahead), "key-expired");
}

TEST_F(ClockRecovery, AnOutageRevivesNoLeaseThatWasOverBeforeIt) {
  // More than one entry removes.
  std::vector<machine::Request> acquires;
  for (int number = 0; number < 60; ++number)
    acquires.push_back({{}, machine::LockAcquire{"over-" + std::to_string(number), "", seconds(1), {}}});
  acquires.push_back({{}, machine::LockAcquire{"running", "", seconds(3), {}}});
  apply(acquires);
  story.pass(seconds(2));
  apply({});
  ASSERT_GT(story.machine.locks().count(), 20U);
  story.pass(seconds(10));
  apply({}, seconds(10));
  for (int entry = 0; entry < 3; ++entry) apply({});
  ASSERT_EQ(story.machine.locks().count(), 1U);
  EXPECT_EQ(story.machine.locks().first_holder("running")->ends, story.now + machine::with_drift(seconds(3)));
  EXPECT_TRUE(story.restart());
}

}  // namespace
}  // namespace pawl::store
