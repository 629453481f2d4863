// Reads and splits of ranged spaces, with the groups' responses given by hand.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/node/ranges/range_balancer.h"
#include "core/node/ranges/range_read.h"

namespace pawl::node {
namespace {

std::string ranged_space() { return std::string(store::kRangedPrefix) + "s"; }

TEST(RangeRead, AFullPageStillReachesTheLaterOwners) {
  // Otherwise their clocks stay behind the scan's revision, and a watch from it misses their next writes.
  RangeCache cache;
  cache.put(ranged_space(), std::make_shared<const std::vector<store::RangeInfo>>(
                                std::vector<store::RangeInfo>{{"", "m", 0U}, {"m", "", 1U}}));
  RangeRead read(store::operation({store::ScanKeysRequest{.space = ranged_space(), .limit = 1, .as_of = 50}}),
                 2, cache);
  TaskOutput first;
  read.start(first);
  ASSERT_EQ(first.requests.size(), 1U);

  TaskOutput second;
  read.on_outcome({0}, store::result({store::ScanKeysReply{.entries = {{.key = "a"}}, .next = "b"}}), second);
  EXPECT_FALSE(second.response.has_value());
  ASSERT_EQ(second.requests.size(), 1U);
  EXPECT_EQ(second.requests.front().first, GroupId{1});
}

TEST(RangeBalancer, MeasuresAgainAfterWritesThatLeaveTheTotalUnchanged) {
  store::KeyTable keys;
  std::uint64_t timestamp = 100;
  const auto put = [&](const std::string& key) {
    keys.put(ranged_space(), {.key = key, .value = Bytes(std::string(2000, 'v')), .timestamp = ++timestamp});
  };
  Options options;
  options.range_bytes = 1000;
  RangeBalancer balancer(kFirstGroup);
  const auto measurements_in = [&](int ticks) {
    int count = 0;
    for (; ticks > 0; --ticks)
      for (const RangeBalancer::Job& job : balancer.inspect(keys, options)) {
        count += std::holds_alternative<RangeListing>(job.work) ? 1 : 0;
        balancer.on_finished(job.space, store::result({store::ListRangesReply{}}));
      }
    return count;
  };
  put("a");
  EXPECT_EQ(measurements_in(1000), 1);
  keys.erase(ranged_space(), "a", ++timestamp);
  put("z");
  EXPECT_EQ(measurements_in(1000), 1);

  balancer.on_finished(ranged_space(), std::unexpected(Error{ErrorCode::QuotaExceeded, ""}));
  EXPECT_EQ(measurements_in(10), 0);
  EXPECT_EQ(measurements_in(1000), 1) << "a refused split is tried again without another write";
}

TEST(RangeBalancer, RepeatsASplitThatTheQuotaRefusesWithoutMeasuringEachTime) {
  store::KeyTable keys;
  keys.put(ranged_space(), {.key = "a", .value = Bytes(std::string(2000, 'v')), .timestamp = 100});
  Options options;
  options.range_bytes = 1000;
  RangeBalancer balancer(kFirstGroup);
  int measurements = 0;
  for (int tick = 0; tick < 150; ++tick) {
    const std::vector<RangeBalancer::Job> jobs = balancer.inspect(keys, options);
    ASSERT_EQ(jobs.size(), 1U) << tick;
    machine::Outcome outcome = std::unexpected(Error{ErrorCode::QuotaExceeded, ""});
    if (std::holds_alternative<RangeListing>(jobs.front().work)) {
      ++measurements;
      outcome = store::result({store::ListRangesReply{{{"", "", 0U}}, "m"}});
    }
    balancer.on_finished(ranged_space(), outcome);
  }
  EXPECT_EQ(measurements, 2);
}

}  // namespace
}  // namespace pawl::node
