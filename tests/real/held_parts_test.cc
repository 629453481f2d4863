// Goal: the last part of a large state waits for a flush, and no message is lost or changes its group by
// that.

#include "real/host/held_parts.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

constexpr NodeId kLeader{2};
constexpr std::uint64_t kGroups = 4;
constexpr std::uint64_t kLarge = HeldParts::kPartsOfLargeState;

node::PeerMessage part(std::uint64_t number, bool is_final) {
  raft::SnapshotRequest request;
  request.part = number;
  request.is_final = is_final;
  return raft::Message{request};
}

node::PeerMessage about(std::uint64_t group) { return node::About{GroupId{group}}; }
node::PeerMessage heartbeat() { return raft::Message{raft::AppendRequest{}}; }

/// As "group 1, part 16, heartbeat".
std::string text_of(const node::FromPeer& input) {
  std::string text;
  for (const node::PeerMessage& message : input.messages) {
    if (!text.empty()) text += ", ";
    if (const auto* group = std::get_if<node::About>(&message)) {
      text += "group " + std::to_string(group->group.value);
    } else if (const auto* it = std::get_if<raft::SnapshotRequest>(&std::get<raft::Message>(message))) {
      text += "part " + std::to_string(it->part);
    } else {
      text += "heartbeat";
    }
  }
  return text;
}

TEST(HeldParts, TheLastOfALargeStateWaitsForOneFlushAndOtherStatesWithIt) {
  HeldParts held;
  node::FromPeer first{kLeader, {heartbeat(), about(1), part(kLarge, true), heartbeat()}};
  EXPECT_TRUE(held.take_from(first, kGroups));
  EXPECT_EQ(text_of(first), "heartbeat, group 1, heartbeat");

  node::FromPeer meanwhile{kLeader, {part(3, false), about(1), part(kLarge, true), about(2), heartbeat()}};
  EXPECT_FALSE(held.take_from(meanwhile, kGroups));
  EXPECT_EQ(text_of(meanwhile), "group 1, group 2, heartbeat");

  const std::vector<node::FromPeer> late = held.flushed();
  ASSERT_EQ(late.size(), 2U);
  EXPECT_EQ(late[0].from, kLeader);
  EXPECT_EQ(text_of(late[0]), "group 0, part 3");
  EXPECT_EQ(text_of(late[1]), "group 1, part 16");

  node::FromPeer afterwards{kLeader, {part(4, false)}};
  EXPECT_FALSE(held.take_from(afterwards, kGroups));
  EXPECT_EQ(text_of(afterwards), "part 4");
}

TEST(HeldParts, SmallStatesPassAndSoDoesWhatNoGroupIsFor) {
  HeldParts held;
  node::FromPeer input{
      kLeader, {part(kLarge - 1, true), about(1), part(kLarge, false), about(kGroups), part(kLarge, true)}};
  EXPECT_FALSE(held.take_from(input, kGroups));
  EXPECT_EQ(text_of(input), "part 15, group 1, part 16, group 4, part 16");
  EXPECT_TRUE(held.flushed().empty());
}

}  // namespace
}  // namespace pawl::real
