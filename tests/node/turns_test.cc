#include <gtest/gtest.h>

#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"
#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

TEST(Turns, WritesThatArriveTogetherAreNotDelayedBeyondTheLimit) {
  Options options;
  options.waiting_bytes_max = 10'000;
  Cluster cluster(3, options);
  const std::uint64_t leader = cluster.elect();
  commit::Pin pin{.owner = 1, .duration_ms = 1000};
  pin.reads =
      machine::Transaction{{store::condition({.key = "k", .target = store::Target::UnchangedSince})}, {}};
  pin.covers_all = true;
  cluster.ask(leader, commit::request({}, {pin}));
  cluster.settle();

  const machine::Request write{
      {}, store::operation({store::SetKeyRequest{.key = "k", .value = Bytes(std::string(3000, 'v'))}})};
  std::vector<Input> inputs;
  for (ClientRef client{100}; inputs.size() < 4; client = client.next())
    inputs.emplace_back(FromClient{client, write});
  cluster.step(leader, std::move(inputs));
  cluster.settle();
  EXPECT_GT(cluster.node(leader).status().waiting_bytes, 3000U);
  EXPECT_LE(cluster.node(leader).status().waiting_bytes, options.waiting_bytes_max);
}

TEST(Turns, NobodyWaitsForATurnAtALeaderThatHasRemovedItself) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  commit::Pin pin{.owner = 1, .duration_ms = 1000};
  pin.reads =
      machine::Transaction{{store::condition({.key = "k", .target = store::Target::UnchangedSince})}, {}};
  pin.covers_all = true;
  cluster.ask(leader, commit::request({}, {pin}));
  pin.owner = 2;
  const ClientRef in_line = cluster.ask(leader, commit::request({}, {pin}));
  cluster.settle();
  ASSERT_FALSE(cluster.answer(in_line));

  raft::Configuration members = cluster.node(leader).raft().members();
  std::erase(members.voters, NodeId{leader});
  cluster.step(leader, ChangeMembers{std::move(members)});
  for (int round = 0; round < 100 && cluster.node(leader).raft().is_leader(); ++round) {
    for (const std::uint64_t id : {1U, 2U, 3U}) cluster.sync(id);
    // One envelope at a time, so that the leader has no further step after its last.
    if (cluster.mail().empty()) continue;
    auto [from, envelope] = std::move(cluster.mail().front());
    cluster.mail().pop_front();
    cluster.step(envelope.to.value, FromPeer{from, std::move(envelope.messages)});
  }
  ASSERT_FALSE(cluster.node(leader).raft().is_leader());
  EXPECT_TRUE(cluster.answer(in_line) ||
              cluster.wake_at(leader) <= cluster.now().monotonic + microseconds(1));
}

TEST(Turns, AHoldOnThePartitionDoesNotStopTheOwnersReads) {
  Cluster cluster(3);
  const std::uint64_t leader = cluster.elect();
  commit::Pin pin{.owner = 1, .duration_ms = 1000};
  pin.reads =
      machine::Transaction{{store::condition({.key = "{b}k", .target = store::Target::UnchangedSince})}, {}};
  pin.covers_all = true;
  cluster.ask(leader, commit::request({}, {pin}));
  cluster.settle();

  commit::Prepare prepare{.node = leader, .boot_id = leader, .owner = 2};
  prepare.part = machine::Transaction{{}, {machine::SequenceCreate{"b/numbers", {}}}};
  prepare.wait = true;
  const ClientRef vote = cluster.ask(leader, commit::request({}, {prepare}));
  cluster.settle();
  const ClientRef read =
      cluster.ask(leader, machine::Query{store::operation({store::GetKeyRequest{.key = "{b}k"}})});
  cluster.settle();
  EXPECT_TRUE(cluster.answer(read));
  EXPECT_FALSE(cluster.answer(vote));

  cluster.ask(leader, commit::request({}, {commit::Abandon{.owner = 1}}));
  cluster.settle();
  EXPECT_TRUE(cluster.answer(vote));
}

TEST(Turns, WritesQueuedBehindAHoldCountDuringALeadershipTransfer) {
  Options options;
  options.waiting_count_max = 4;
  Cluster cluster(3, options);
  const std::uint64_t leader = cluster.elect();
  const machine::StoreOperation set = store::operation({store::SetKeyRequest{.key = "k"}});
  commit::Prepare prepare{.node = leader, .boot_id = leader, .owner = 1};
  prepare.part = machine::Transaction{{}, {set}};
  cluster.ask(leader, commit::request({}, {prepare}));
  cluster.settle();
  for (int i = 0; i < 3; ++i) cluster.ask(leader, machine::Request{{}, set});
  cluster.settle();
  ASSERT_EQ(cluster.node(leader).status().store.queued, 3U);

  const std::uint64_t successor = leader % 3 + 1;
  cluster.hang(successor);
  cluster.step(leader, HandOver{NodeId{successor}});
  cluster.deliver();
  cluster.deliver();
  const ClientRef held = cluster.ask(leader, machine::Request{{}, set});
  const ClientRef refused = cluster.ask(leader, machine::Request{{}, set});
  EXPECT_FALSE(cluster.answer(held));
  ASSERT_TRUE(cluster.answer(refused));
  EXPECT_EQ(cluster.answer(refused)->outcome.error().code, ErrorCode::Overloaded);
  EXPECT_TRUE(cluster.node(leader).raft().status().is_handing_over);
}

}  // namespace
}  // namespace pawl::node
