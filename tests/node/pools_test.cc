// The groups of a node share its limits.
#include "core/node/pools.h"

#include <gtest/gtest.h>

#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

TEST(Pools, AGroupMayUseWhatTheOthersLeaveAndAlwaysItsMinimum) {
  Pools pools({.timed_keys = 100}, {.timed_keys = 10}, 3);
  EXPECT_EQ(pools.limits_of({0}).timed_keys, 100U);
  pools.record({0}, {.usage = {.timed_keys = 100}});
  EXPECT_EQ(pools.limits_of({1}).timed_keys, 10U);
  pools.record({1}, {.usage = {.timed_keys = 10}});
  EXPECT_EQ(pools.limits_of({0}).timed_keys, 90U);
  EXPECT_EQ(pools.limits_of({2}).timed_keys, 10U);
  pools.record({0}, {.usage = {.timed_keys = 30}});
  EXPECT_EQ(pools.limits_of({2}).timed_keys, 60U);
}

TEST(Pools, ALongLogOfAnIdleGroupShrinksWhileOthersWrite) {
  Pools pools({.log_entries = 1000, .log_bytes = 100}, {.log_entries = 100, .log_bytes = 10}, 2);
  pools.record({1}, {.usage = {}, .appended_bytes = 500});
  pools.record({0}, {.usage = {.log_entries = 8, .log_bytes = 80}, .appended_bytes = 80});
  EXPECT_EQ(pools.limits_of({0}).log_bytes, 100U) << "earlier writes pin no segment";
  EXPECT_FALSE(pools.has_excess_log({0}));
  pools.record({1}, {.usage = {}, .appended_bytes = 30});
  EXPECT_TRUE(pools.has_excess_log({0}));
  pools.record({0}, {.usage = {.log_entries = 5, .log_bytes = 50}, .log_base = {3}});
  pools.record({1}, {.usage = {}, .appended_bytes = 70});
  EXPECT_EQ(pools.limits_of({0}).log_bytes, 10U);
  pools.record({0}, {.usage = {.log_entries = 2, .log_bytes = 20}, .log_base = {8}, .appended_bytes = 20});
  EXPECT_EQ(pools.limits_of({0}).log_bytes, 100U) << "the old entries are gone";
}

Options pooled_options() {
  Options options;
  options.quota.sequence_bytes = 10'000;
  options.raft.log_entries_max = 100;
  options.raft.compaction_keep = 0;
  options.group_minimum = limits_in(options);
  options.group_minimum->sequence_bytes = 1000;
  options.group_minimum->log_entries = 10;
  return options;
}

TEST(Pools, OneGroupCanFillTheQuotaAndTheNextGetsItsMinimum) {
  Nodes nodes = settled(3, pooled_options());
  const auto fill = [&](GroupId group) {
    for (int i = 0; nodes.call(1, take_number(name_in(group) + "/" + std::to_string(i))).outcome;) ++i;
    nodes.pass(milliseconds(200));
    return nodes.node(1).group(group).usage().sequence_bytes;
  };
  EXPECT_EQ(fill({2}) / 1000, 10U);
  EXPECT_EQ(fill({3}) / 1000, 1U);
}

TEST(Pools, AQuiescedGroupIsWokenToShortenItsLog) {
  Nodes nodes = settled(3, pooled_options());
  nodes.cut(3);
  nodes.pass(seconds(3));
  const auto write = [&](GroupId group, int count) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(nodes.call(1, take_number(name_in(group))).outcome);
    nodes.pass(milliseconds(200));
    nodes.give(1, RowsPersisted{nodes.node(1).group(group).status().applied, group});
    nodes.pass(seconds(3));
  };
  write({2}, 60);
  ASSERT_TRUE(nodes.node(1).group({2}).rests());
  EXPECT_GE(nodes.node(1).group({2}).usage().log_entries, 60U);
  write({3}, 100);
  EXPECT_LE(nodes.node(1).group({2}).usage().log_entries, 10U);
}

}  // namespace
}  // namespace pawl::node
