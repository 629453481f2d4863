// Goal: what an operator says of the members becomes the members that were meant, and what cannot be gets a
// sentence that says why. Method: one table, written as people would: voters/learners.

#include "core/node/member_order.h"

#include <gtest/gtest.h>

#include "core/base/member_id.h"

namespace pawl::node {
namespace {

std::string text_of(const std::vector<NodeId>& members) {
  std::string text;
  for (const NodeId member : members) text += std::to_string(node_of(member).value);
  return text;
}

struct Case {
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  MemberOrder order;
  /// "voters/learners", or why not.
  std::string result;
};

constexpr NodeId kLater = later_member({4}, 77);

TEST(MemberOrder, SaysWhoBelongsToTheClusterThen) {
  using enum MemberVerb;
  const std::vector<Case> cases{
      {{{1}, {2}}, {}, {.verb = Add, .node = {4}, .folder = kLater, .address = "d:4"}, "12/4"},
      {{{1}, {2}}, {{3}}, {.verb = Add, .node = {3}, .folder = {3}}, "node 3 is already a member"},
      {{{1}, {2}, {3}}, {}, {.verb = Remove, .node = {2}}, "13/"},
      {{{1}, {2}}, {{3}}, {.verb = Remove, .node = {3}}, "12/"},
      {{{1}, kLater}, {}, {.verb = Remove, .node = {4}}, "1/"},
      {{{1}},
       {{2}},
       {.verb = Remove, .node = {1}},
       "node 1 is the last voter: replace it with another node, or stop it"},
      {{{1}, {2}}, {}, {.verb = Remove, .node = {7}}, "node 7 is not a member; the members are 1, 2"},
      {{{1}}, {{2}}, {.verb = Promote, .node = {2}}, "12/"},
      {{{1}}, {{2}}, {.verb = Promote, .node = {1}}, "node 1 is already a voter"},
      {{{1}}, {{2}}, {.verb = Replace, .node = {1}, .successor = {2}}, "2/"},
      {{{1}, {2}, {3}}, {}, {.verb = Replace, .node = {1}, .successor = {2}}, "23/"},
      {{{1}, {2}}, {{3}, {5}}, {.verb = Replace, .node = {3}, .successor = {5}}, "12/5"},
      {{{1}},
       {{2}},
       {.verb = Replace, .node = {1}, .successor = {3}},
       "node 3 is not a member yet: add it first"},
      {{{1}, {2}},
       {},
       {.verb = SetAddress, .node = {2}, .address = "host-1"},
       "host-1 is the address of node 1"},
      {{{1}, {2}}, {}, {.verb = SetAddress, .node = {2}, .address = "new"}, "12/"},
  };
  for (const Case& each : cases) {
    raft::Configuration now{.voters = each.voters, .outgoing = {}, .learners = each.learners};
    for (const NodeId node : nodes_of(now))
      now.addresses.push_back({.node = node, .address = "host-" + std::to_string(node.value)});
    const auto then = members_after(now, each.order);
    EXPECT_EQ(then ? text_of(then->voters) + "/" + text_of(then->learners) : then.error(), each.result);
    if (!then) continue;
    // Everybody who is left has an address, and nobody else.
    std::vector<NodeId> found;
    for (const raft::MemberAddress& it : then->addresses) found.push_back(it.node);
    EXPECT_EQ(found, nodes_of(*then));
  }
}

TEST(MemberOrder, AClusterHasAtMostNineNodes) {
  raft::Configuration now;
  for (std::uint64_t node = 1; node <= 8; ++node) now.voters.push_back({node});
  const MemberOrder ninth{.verb = MemberVerb::Add, .node = {9}, .folder = later_member({9}, 1)};
  const MemberOrder tenth{.verb = MemberVerb::Add, .node = {10}, .folder = later_member({10}, 1)};
  const auto nine = members_after(now, ninth);
  ASSERT_TRUE(nine.has_value());
  EXPECT_EQ(members_after(*nine, tenth).error(), "a cluster has at most 9 members: remove one first");
}

}  // namespace
}  // namespace pawl::node
