#include <gtest/gtest.h>

#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"
#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

TEST(Turns, WritesThatArriveTogetherAreNotDelayedBeyondTheLimit) {
  Options options;
  options.raft.members.level = kIsolationLevel;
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

}  // namespace
}  // namespace pawl::node
