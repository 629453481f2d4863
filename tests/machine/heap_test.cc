// Bounds on the memory of what a store holds by the million, and on the allocations of a write.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>

#include "core/machine/store/operations.h"
#include "core/node/group/group.h"
#include "tests/counted_heap.h"
#include "tests/machine/story.h"
#include "tests/node/cluster.h"

namespace pawl::machine {
namespace {

constexpr std::size_t kCount = 20'000;
constexpr std::size_t kPerEntry = 200;

class Heap : public testing::Test {
 protected:
  struct Cost {
    std::size_t bytes;
    /// Within apply(), rounded to the nearest.
    std::size_t allocations;
  };

  /// For each of kCount requests, once their rows are written.
  Cost cost_of(const std::function<Request(std::size_t)>& make) {
    const std::size_t bytes = counted_heap::bytes();
    std::size_t allocations = 0;
    for (std::size_t done = 0; done < kCount;) {
      RequestBatch requests;
      while (requests.size() < kPerEntry) requests.push_back(make(done++));
      std::vector<Outcome> outcomes;
      outcomes.reserve(kPerEntry);
      story.index = story.index.next();
      story.pass(milliseconds(1));
      const std::size_t before = counted_heap::allocations();
      story.machine.apply(
          {story.index, story.now, story.wall, story.retention, story.edition, false, story.rules}, requests,
          outcomes);
      allocations += counted_heap::allocations() - before;
      EXPECT_TRUE(outcomes.back().has_value());
      std::ignore = story.machine.take_row_changes();
    }
    return {(std::max(counted_heap::bytes(), bytes) - bytes) / kCount, (allocations + kCount / 2) / kCount};
  }

  /// A key of 16 bytes and a value of 3.
  static StoreOperation set(std::size_t number, const std::string& space = "") {
    return store::operation({store::SetKeyRequest{space, fmt::format("key:{:012}", number), Bytes("xxx")}});
  }
  static Request plain_set(std::size_t number) { return {{}, set(number)}; }
  std::string new_key() { return key_of_time(story.wall.ns / 1'000'000, ++keys_); }

  Story story;

 private:
  int keys_ = 0;
};

TEST_F(Heap, AKey) {
  story.retention.history_bytes = 0;
  EXPECT_LE(cost_of(plain_set).bytes, 140U);
}

TEST_F(Heap, AVersionInTheHistory) {
  cost_of(plain_set);
  EXPECT_LE(cost_of(plain_set).bytes, 100U);
}

TEST_F(Heap, ASetAllocatesItsVersionAndItsReply) {
  story.retention.history_bytes = 1U << 20U;
  cost_of(plain_set);
  const Cost cost = cost_of(plain_set);
  EXPECT_LE(cost.bytes, 8U);
  EXPECT_EQ(cost.allocations, 2U);
}

TEST_F(Heap, AnIdempotencyRecord) {
  story.retention.history_bytes = 0;
  const StoreOperation put = set(0, "etcd");
  const StoreOperation deletion =
      store::operation({store::DeleteRangeRequest{.space = "etcd", .prefix = "other"}});
  for (const Operation& it :
       std::vector<Operation>{put, Transaction{{}, {put, put}}, Transaction{{}, {deletion}}, draw("numbers")})
    EXPECT_LE(cost_of([&](std::size_t) { return Request{new_key(), it}; }).bytes, 100U);
}

TEST_F(Heap, TheRecordsOfAPortLeaveNothing) {
  story.retention.history_bytes = 0;
  const std::size_t before = counted_heap::bytes();
  cost_of([&](std::size_t) { return Request{kPortKeyMark + new_key(), set(0, "etcd")}; });
  story.pass(seconds(121));
  cost_of([](std::size_t) { return Request{{}, set(0, "etcd")}; });
  EXPECT_LE(counted_heap::bytes(), before + 2 * kCount);
}

TEST_F(Heap, AnIdleGroup) {
  node::Options options;
  options.raft.self = NodeId{1};
  options.raft.members.voters = {NodeId{1}, NodeId{2}, NodeId{3}};
  node::FixedChoices choices(0);
  const std::size_t before = counted_heap::bytes();
  const node::Group group(options, {}, {}, choices);
  EXPECT_LE(sizeof group + counted_heap::bytes() - before, 16'000U);
}

}  // namespace
}  // namespace pawl::machine
