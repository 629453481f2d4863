#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

TEST(SlowReads, ALeaderThatCannotReadItsValuesHandsOverForGood) {
  for (const GroupId group : {kFirstGroup, GroupId{4}}) {
    Options options;
    options.cache_bytes = 300;
    options.rows_age = seconds(1);
    Nodes nodes = settled(3, options);
    const std::uint64_t slow = nodes.leader(group);
    const std::uint64_t other = slow % 3 + 1;
    const Bytes value(std::string(1000, 'v'));
    nodes.store_values(value, slow);
    store::SetKeyRequest set{.key = name_in(group), .value = value};
    ASSERT_TRUE(nodes.call(other, machine::Request{{}, store::operation({set})}).outcome.has_value());
    nodes.pass(seconds(10));

    set.if_value = value;
    nodes.ask(other, machine::Request{{}, store::operation({set})});
    for (int i = 0; i < 100; ++i) {
      nodes.ask(other, take_number(name_in(group) + "/numbers"));
      nodes.pass(milliseconds(100));
      if (i == 10) EXPECT_EQ(nodes.leader(group), slow);
      if (i > 30) ASSERT_NE(nodes.leader(group), slow);
    }
    EXPECT_TRUE(nodes.call(other, take_number(name_in(group) + "/numbers")).outcome.has_value());
  }
}

}  // namespace
}  // namespace pawl::node
