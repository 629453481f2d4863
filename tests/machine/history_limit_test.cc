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
  FeatureLevel level = kSupportedLevel;

 private:
  std::vector<Outcome> entry(const std::vector<Request>& requests) {
    std::vector<Outcome> outcomes;
    story.index = story.index.next();
    story.machine.apply({.index = story.index,
                         .now = story.now,
                         .wall = story.wall,
                         .retention = retention_,
                         .rules = {.level = level}},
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

TEST_F(HistoryLimit, ADeletionExceedsTheHistoryExactlyIfItCannotBeReadBack) {
  const auto fill_and_delete = [&] {
    std::uint64_t before = 0;
    for (const char* key : {"a", "b"}) {
      const Outcome set =
          run(operation({store::SetKeyRequest{.key = key, .value = Bytes("value"), .ttl_ms = 9000}}));
      before = store::reply_as<store::WriteReply>(set.value())->timestamp;
    }
    const Outcome done = run(operation({store::DeleteRangeRequest{.start = "a"}}));
    const bool is_readable =
        story.machine.query(operation({store::ScanKeysRequest{.as_of = before}})).has_value();
    return std::pair(*store::reply_as<store::DeleteRangeReply>(done.value()), is_readable);
  };
  const std::uint64_t bytes = fill_and_delete().first.history_bytes;
  for (const std::uint64_t limit : {bytes, bytes - 1}) {
    limit_history(limit);
    const auto [reply, is_readable] = fill_and_delete();
    EXPECT_EQ(reply.history_limit, limit);
    EXPECT_EQ(reply.exceeds_history, limit < bytes);
    EXPECT_EQ(is_readable, !reply.exceeds_history);
  }
}

TEST_F(HistoryLimit, AnEntryOfLevel4RepliesToADeletionAsItsReleaseDid) {
  level = legacy::kCleanupLevel;
  limit_history(1);
  ASSERT_TRUE(run(operation({store::SetKeyRequest{.key = "a"}})));
  const Outcome done = run(operation({store::DeleteRangeRequest{.start = "a"}}));
  const auto& reply = *store::reply_as<store::DeleteRangeReply>(done.value());
  EXPECT_EQ(reply, (store::DeleteRangeReply{
                       .deleted = 1, .revision = reply.revision, .timestamp = reply.timestamp}));
}

}  // namespace
}  // namespace pawl::machine
