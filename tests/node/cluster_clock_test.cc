// The cluster's time is what the log says, and a node's own clock between two entries.
#include "core/node/group/cluster_clock.h"

#include <gtest/gtest.h>

namespace pawl::node {
namespace {

TEST(ClusterClock, GoesOnFromWhatTheLogSays) {
  const auto stamp = [](std::uint64_t index, std::int64_t time) {
    return Stamp{.entry = {Term{1}, LogIndex{index}}, .time = {time}};
  };
  ClusterClock clock(Instant{100}, stamp(1, 0));
  EXPECT_EQ(clock.read(Instant{150}), ClusterTime{50});
  clock.heard(Instant{150}, stamp(1, 0));
  EXPECT_EQ(clock.read(Instant{150}), ClusterTime{50}) << "nothing new";
  clock.heard(Instant{160}, stamp(2, 500));
  EXPECT_EQ(clock.read(Instant{170}), ClusterTime{510}) << "others have counted for longer";
  clock.heard(Instant{1000}, stamp(3, 520));
  EXPECT_EQ(clock.read(Instant{1010}), ClusterTime{530}) << "or for less, and leases go by what they said";
}

}  // namespace
}  // namespace pawl::node
