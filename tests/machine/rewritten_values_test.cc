// Writes that change a part of a large value: what they cost, and what the history then returns.

#include <gtest/gtest.h>

#include <random>

#include "core/machine/commit/footprint.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/key_table.h"
#include "tests/machine/store_story.h"

namespace pawl::store {
namespace {

constexpr std::size_t kValueBytes = 500'000;

StoreStory with_value(std::size_t bytes = kValueBytes) {
  StoreStory story;
  story.reply(SetKeyRequest{"s", "k", Bytes(std::string(bytes, '.'))});
  return story;
}

machine::Transaction same_steps(std::size_t count, const Step& step) {
  return {{}, std::vector<machine::Step>(count, operation(step))};
}

Bytes value_at(StoreStory& story, std::uint64_t revision) {
  return story.reply(GetKeyRequest{"s", "k", revision}).entry->value;
}

std::vector<Step> small_rewrites() {
  return {{AppendKeyRequest{"s", "k", Bytes("x")}},
          {AppendKeyRequest{"s", "k", Bytes("x"), 7}},
          {AppendKeyRequest{"s", "k", Bytes("xy"), kValueBytes - 1}},
          {ExtendKeyRequest{.space = "s", .key = "k", .ttl_ms = 60'000}},
          {SetKeyRequest{.space = "s", .key = "k", .keep_value = true}}};
}

TEST(RewrittenValues, EachWriteCostsTheHistoryOnlyItsOwnSize) {
  constexpr std::size_t kWrites = 50;
  for (const Step& step : small_rewrites()) {
    StoreStory story = with_value();
    for (std::size_t done = 0; done < kWrites; ++done) ASSERT_EQ(status_of(story.run(step)), "ok");
    EXPECT_LT(story.machine.store_usage().history_bytes, kWrites * 500);
    EXPECT_TRUE(story.restart());
    EXPECT_EQ(value_at(story, 2), Bytes(std::string(kValueBytes, '.')));
  }
}

TEST(RewrittenValues, ATransactionMayRewriteOneValueThousandsOfTimes) {
  constexpr std::size_t kWrites = 3000;
  for (const Step& step : small_rewrites()) {
    StoreStory story = with_value();
    ASSERT_EQ(status_of(story.submit(same_steps(kWrites, step))), "ok");
    EXPECT_LT(story.machine.store_usage().history_bytes, kWrites * 500 + kValueBytes);
    EXPECT_TRUE(story.restart());
    EXPECT_EQ(value_at(story, 2), Bytes(std::string(kValueBytes, '.')));
  }
}

TEST(RewrittenValues, BelowLevel5TheyCostWholeValues) {
  StoreStory story = with_value();
  story.rules.level = machine::legacy::kCleanupLevel;
  story.reply(AppendKeyRequest{"s", "k", Bytes("x"), 7});
  EXPECT_GT(story.machine.store_usage().history_bytes, kValueBytes);
  EXPECT_EQ(status_of(story.submit(same_steps(20, small_rewrites()[0]))), "exhausted");
}

TEST(RewrittenValues, TheZerosBeforeAnOffsetCount) {
  StoreStory story = with_value();
  machine::Transaction fills;
  for (const char* key : {"a", "b", "c", "d", "e", "f", "g", "h", "i"})
    fills.steps.emplace_back(operation({AppendKeyRequest{"s", key, Bytes("x"), 1'000'000}}));
  EXPECT_EQ(status_of(story.submit(fills)), "exhausted");
  EXPECT_LE(machine::size_bytes({{}, fills}), kTransactionBytesMax);
}

TEST(RewrittenValues, AFailedTransactionLeavesTheValueAndItsCopiesAlone) {
  StoreStory story = with_value(1000);
  const Digest before = story.machine.keys().digest();
  const machine::StoreUsage usage = story.machine.store_usage();
  machine::Transaction writes = same_steps(40, {AppendKeyRequest{"s", "k", Bytes("xy"), 999}});
  writes.steps.emplace_back(operation({IncrementKeyRequest{"s", "k", "1"}}));
  EXPECT_EQ(story.submit(writes).error().reason, ErrorReason::NotAnInteger);
  EXPECT_EQ(story.machine.keys().digest(), before);
  EXPECT_EQ(story.machine.store_usage().bytes, usage.bytes);
  EXPECT_EQ(story.machine.store_usage().evictable_bytes, usage.evictable_bytes);
  EXPECT_EQ(value_at(story, 0), Bytes(std::string(1000, '.')));

  const auto write = [](const char* text) { return operation({AppendKeyRequest{"s", "k", Bytes(text), 0}}); };
  const machine::Outcome outcome =
      story.submit(machine::Transaction{{}, {write("a"), operation({GetKeyRequest{"s", "k"}}), write("b")}});
  const auto& answers = std::get<machine::Transacted>(outcome.value()).answers;
  EXPECT_EQ(reply_as<GetKeyReply>(answers[1])->entry->value.view().front(), 'a');
  EXPECT_EQ(value_at(story, 0).view().front(), 'b');
}

TEST(RewrittenValues, TheHistoryReturnsEveryEarlierValue) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c, cert-msc51-cpp): the test is repeatable
  std::vector<std::string> values{std::string(4000, '.')};
  StoreStory story = with_value(values.front().size());
  story.retention.history_bytes = 200'000;
  while (values.size() < 1500) {
    machine::Transaction writes;
    for (auto left = 1 + random() % 4; left > 0; --left) {
      std::string value = values.back();
      const std::string part(1 + random() % (random() % 10 == 0 ? 3000 : 8), static_cast<char>(random()));
      const std::size_t offset = random() % 3 == 0 ? value.size() + random() % 3 : random() % 40;
      value.resize(std::max(value.size(), offset));
      values.push_back(value.replace(offset, part.size(), part));
      writes.steps.emplace_back(operation({AppendKeyRequest{"s", "k", Bytes(part), offset}}));
    }
    ASSERT_EQ(status_of(story.submit(writes)), "ok");
    if (random() % 40 != 0) continue;
    ASSERT_TRUE(story.restart());
    const Space& space = story.machine.keys().space("s");
    for (const Change& change : space.history())
      for (const VersionPtr& version : {change.previous, change.current})
        ASSERT_TRUE(!version || space.value_of(*version).view() == values.at(version->count - 1));
  }
}

TEST(RewrittenValues, AnEarlierValueFollowsFromAColdOne) {
  StoreStory story = with_value(4000);
  story.reply(AppendKeyRequest{"s", "k", Bytes("ab"), 1});
  story.reply(AppendKeyRequest{"s", "k", Bytes("c"), 2});
  const Version& newest = *story.machine.keys().find("s", "k");
  const Bytes stored = newest.value();
  evict(newest.large_value(), {});
  for (const auto& [revision, start] : {std::pair{2U, "...."}, {3U, ".ab."}}) {
    const Bytes cold = value_at(story, revision);
    EXPECT_EQ(borrow_from(stored, cold.size(), cold_part(cold).patches).view().substr(0, 4), start);
  }
}

}  // namespace
}  // namespace pawl::store
