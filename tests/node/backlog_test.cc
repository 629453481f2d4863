// Every kind of waiting request counts against one limit, whichever kinds have filled it.

#include <gtest/gtest.h>

#include <functional>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

constexpr std::uint64_t kLimit = 6;

ClientRef write(Cluster& cluster, std::uint64_t node) {
  return cluster.ask(node, machine::Request{{}, machine::SequenceReserve{"n", 1, machine::OnMissing::Create}},
                     WhenNotLeader::Forward);
}

ClientRef read(Cluster& cluster, std::uint64_t node) {
  return cluster.ask(node, machine::Query(machine::SequenceGet{"n"}), WhenNotLeader::Forward);
}

/// It is answered only when the lock changes.
ClientRef poll(Cluster& cluster, std::uint64_t node) {
  const ClientRef client =
      cluster.ask(node, machine::Query(machine::LockGet{.name = "free", .seen = machine::HolderSeen{}}),
                  WhenNotLeader::Forward);
  cluster.settle();
  return client;
}

using AskNode = ClientRef (*)(Cluster&, std::uint64_t);

TEST(Backlog, AllKindsShareOneLimit) {
  enum class Place : std::uint8_t { Leader, Follower, FollowerWithoutALeader };
  for (const Place place : {Place::Leader, Place::Follower, Place::FollowerWithoutALeader}) {
    for (const AskNode first : {poll, read, write}) {
      for (const AskNode second : {read, write}) {
        Options options;
        options.waiting_count_max = kLimit;
        Cluster cluster(3, options);
        const std::uint64_t leader = cluster.elect();
        cluster.pass(milliseconds(200));
        const std::uint64_t node = place == Place::Leader ? leader : leader % 3 + 1;
        for (std::uint64_t count = 0; count < kLimit / 2; ++count) first(cluster, node);
        if (place == Place::FollowerWithoutALeader) cluster.lose(leader);
        const std::uint64_t waiting = cluster.node(node).count_waiting();
        EXPECT_TRUE(waiting == kLimit / 2 || place == Place::FollowerWithoutALeader);
        for (std::uint64_t count = waiting; count < kLimit; ++count)
          EXPECT_FALSE(cluster.answer(second(cluster, node)));
        const std::optional<ClientReply> refusal = cluster.answer(second(cluster, node));
        ASSERT_TRUE(refusal && !refusal->outcome);
        EXPECT_EQ(refusal->outcome.error().code, ErrorCode::Overloaded);
        EXPECT_EQ(cluster.node(node).count_waiting(), kLimit);
      }
    }
  }
}

}  // namespace
}  // namespace pawl::node
