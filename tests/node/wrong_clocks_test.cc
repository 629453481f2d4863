// Clocks that were wrong leave timestamps ahead, and nothing else; the nodes report both.
#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

constexpr Duration kYear = seconds(365 * 86400);

void set_all_clocks(Nodes& nodes, Duration ahead) {
  for (const std::uint64_t id : {1U, 2U, 3U}) nodes.set_clock(id, ahead);
}

TEST(WrongClocks, AGroupThatWentQuiescentMeanwhileGoesByTheCurrentOnes) {
  Nodes nodes = settled(3);
  const std::string key = name_in(GroupId{3});
  const auto set = [&](std::uint64_t expire_at_ms) {
    const store::SetKeyRequest request{.key = key, .expire_at_ms = expire_at_ms};
    const ClientReply reply = nodes.call(1, machine::Request{{}, store::operation({request})});
    return store::reply_as<store::WriteReply>(reply.outcome.value())->timestamp;
  };
  set_all_clocks(nodes, kYear);
  nodes.pass(milliseconds(200));
  const std::uint64_t ahead = set(0);
  nodes.pass(seconds(2));
  ASSERT_TRUE(nodes.node(nodes.leader(GroupId{3})).group(GroupId{3}).rests());
  set_all_clocks(nodes, {});
  nodes.pass(milliseconds(200));

  EXPECT_GT(set(static_cast<std::uint64_t>(nodes.now().wall.ns / 1'000'000) + 60'000), ahead);
  const ClientReply got = nodes.call(1, machine::Query(store::operation({store::GetKeyRequest{.key = key}})));
  const auto& entry = store::reply_as<store::GetKeyReply>(got.outcome.value())->entry;
  ASSERT_TRUE(entry);
  EXPECT_NEAR(static_cast<double>(entry->ttl_ms), 60'000, 100);
  EXPECT_GT(nodes.node(2).clock_report(nodes.now(2)).timestamps_ahead, kYear - seconds(5));
}

TEST(WrongClocks, EveryNodeNamesTheOneThatDiffersWhileItHearsIt) {
  Nodes nodes = settled(3);
  nodes.set_clock(2, seconds(-90));
  nodes.pass(milliseconds(200));
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    const ClockReport report = nodes.node(id).clock_report(nodes.now(id));
    ASSERT_EQ(report.offsets.size(), 3U);
    for (const ClockOffset& it : report.offsets)
      EXPECT_NEAR(static_cast<double>(it.ahead.ns), it.member == NodeId{2} ? -90e9 : 0, 1e7) << id;
    EXPECT_EQ(report.timestamps_ahead, Duration{});
  }
  nodes.cut(2);
  nodes.pass(seconds(6));
  EXPECT_EQ(nodes.node(1).clock_report(nodes.now()).offsets.size(), 2U);
}

}  // namespace
}  // namespace pawl::node
