// What the history keeps when it reaches its limit, beside deleted spaces and requested compactions.

#include <gtest/gtest.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "core/machine/store/key_table.h"
#include "tests/machine/store_story.h"

namespace pawl::machine {
namespace {

using store::operation;

class HistoryLimit : public testing::Test {
 protected:
  Outcome run(Operation it) { return entry({{{}, std::move(it)}}).front(); }
  void limit_history(std::uint64_t bytes) {
    retention_.history_bytes = bytes;
    entry({});
  }

  store::StoreStory story;

 private:
  std::vector<Outcome> entry(const std::vector<Request>& requests) {
    std::vector<Outcome> outcomes;
    story.index = story.index.next();
    story.machine.apply({.index = story.index,
                         .now = story.now,
                         .wall = story.wall,
                         .retention = retention_,
                         .rules = {.level = kCleanupLevel}},
                        requests, outcomes);
    return outcomes;
  }

  Retention retention_;
};

TEST_F(HistoryLimit, TheEndOfADeletedSpaceTakesNobodysHistory) {
  ASSERT_TRUE(run(operation({store::SetKeyRequest{.space = "s", .key = "k"}})));
  ASSERT_TRUE(run(operation({store::DeleteKeyRequest{.space = "s", .key = "k"}})));
  ASSERT_TRUE(run(operation({store::DeleteSpaceRequest{.space = "s"}})));
  ASSERT_TRUE(run(operation({store::SetKeyRequest{.key = "other"}})));
  // Only the space's own changes have to go: its record is larger than the other key's change.
  limit_history(1000);
  EXPECT_FALSE(story.machine.keys().has_space("s"));
  EXPECT_EQ(story.machine.keys().space("").history().size(), 1U);
}

TEST_F(HistoryLimit, TheRecentHistoryDoesNotUndoARequestedCompaction) {
  story.machine.expect_readers(story.now);
  std::vector<std::uint64_t> timestamps;
  for (const char* value : {"2", "3", "4", "5"}) {
    const Outcome done =
        run(operation({store::SetKeyRequest{.space = "s", .key = "k", .value = Bytes(value)}}));
    timestamps.push_back(store::reply_as<store::WriteReply>(done.value())->timestamp);
  }
  ASSERT_TRUE(run(operation({store::CompactRequest{.space = "s", .revision = 4}})));
  limit_history(1);
  const auto read_at = [&](std::uint64_t timestamp) {
    return story.machine.query(
        operation({store::GetKeyRequest{.space = "s", .key = "k", .as_of = timestamp}}));
  };
  const Outcome refused = read_at(timestamps[1]);
  EXPECT_TRUE(!refused && refused.error().code == ErrorCode::Compacted);
  EXPECT_TRUE(read_at(timestamps[2]));
}

}  // namespace
}  // namespace pawl::machine
