// The store at and above its limits, and where keys meet sequences and locks.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/key_table.h"
#include "tests/machine/store_story.h"

namespace pawl::store {
namespace {

Bytes filled(std::size_t size) { return Bytes(std::string(size, 'v')); }

machine::Transaction transaction_of(std::vector<machine::Step> steps) {
  machine::Transaction transaction;
  transaction.steps = std::move(steps);
  return transaction;
}

machine::Transaction repeated(std::size_t count, const Step& step) {
  return transaction_of(std::vector<machine::Step>(count, operation(step)));
}

TEST(StoreLimits, FieldsAreAcceptedUpToTheirBound) {
  StoreStory story;
  for (const std::uint32_t excess : {0U, 1U}) {
    const std::vector<Step> steps{{SetKeyRequest{"", std::string(4096 + excess, '\0')}},
                                  {SetKeyRequest{std::string(128 + excess, 's'), "k"}},
                                  {SetKeyRequest{"", "k", filled(kValueBytesMax + excess)}},
                                  {SetKeyRequest{.key = "t", .ttl_ms = 3'155'760'000'000U + excess}},
                                  {GetKeyRequest{"", std::string(1 - excess, 'k')}},
                                  {ScanKeysRequest{.limit = 10'000 + excess}}};
    for (const Step& step : steps)
      EXPECT_EQ(status_of(story.run(step)), excess == 0 ? "ok" : "invalid-argument") << &step - steps.data();
  }
  EXPECT_TRUE(story.restart());
}

TEST(Pins, AnAbandonedPinLeavesTheQueue) {
  machine::StateMachine state;
  const auto pin = [](std::uint64_t owner) {
    return commit::request({}, {commit::Pin{owner, {{.root = "k", .key = "k"}}, 1000}});
  };
  const std::vector requests{pin(1), pin(2), commit::request({}, {commit::Abandon{.owner = 2}}),
                             commit::request({}, {commit::Abandon{.owner = 1}})};
  machine::ApplyContext context;
  context.index = LogIndex{1};
  std::vector<machine::Outcome> outcomes;
  state.apply(context, requests, outcomes);
  EXPECT_FALSE(state.ledger().has_holds());
}

TEST(StoreLimits, ValuesAndResponsesStopGrowing) {
  StoreStory story;
  EXPECT_EQ(story.reply(AppendKeyRequest{"", "a", filled(1), kValueBytesMax - 1}).size, kValueBytesMax);
  EXPECT_EQ(status_of(story.run({AppendKeyRequest{"", "a", filled(1)}})), "exhausted");
  story.reply(SetKeyRequest{"", "b", filled(kValueBytesMax)});
  EXPECT_EQ(story.reply(ScanKeysRequest{}).next, "b");
  EXPECT_TRUE(story.reply(ReadEventsRequest{.revision = 1}).more);
  EXPECT_EQ(status_of(story.submit(repeated(2, {GetKeyRequest{"", "a"}}))), "exhausted");
  EXPECT_EQ(status_of(story.run({DeleteRangeRequest{.start = "a", .return_previous = true}})), "exhausted");
  EXPECT_EQ(story.reply(GetSpaceRequest{}).keys, 2U);
  story.reply(IncrementKeyRequest{"", "n", std::to_string(INT64_MAX)});
  EXPECT_EQ(status_of(story.run({IncrementKeyRequest{"", "n", "1"}})), "exhausted");
  EXPECT_EQ(story.reply(IncrementKeyRequest{"", "n", "5e-1", true}).number, "9223372036854775807.5");
}

TEST(StoreLimits, ATransactionWritesAtMostEightMebibytes) {
  StoreStory story;
  const auto fill = [&](int count) {
    std::vector<machine::Step> steps;
    steps.reserve(static_cast<std::size_t>(count));
    for (int key = 0; key < count; ++key)
      steps.push_back(operation({AppendKeyRequest{"", std::to_string(key), filled(1), (1U << 20U) - 1}}));
    return status_of(story.submit(transaction_of(std::move(steps))));
  };
  EXPECT_EQ(fill(9), "exhausted");
  EXPECT_EQ(fill(8), "ok");
  // Versions of one key share their bytes.
  EXPECT_EQ(status_of(story.submit(repeated(9, {AppendKeyRequest{"", "0", filled(1), 0}}))), "ok");
}

TEST(StoreLimits, AnOffsetCountsAsPendingBytes) {
  EXPECT_GT(size_bytes(machine::Request{{}, operation({AppendKeyRequest{"", "k", filled(1), 1'000'000}})}),
            1'000'000U);
}

TEST(StoreLimits, LargeVersionsAreFreedBeforeTheNextCheckpoint) {
  StoreStory story;
  story.retention.history_bytes = 0;
  story.reply(SetKeyRequest{"", "k", filled(20'000)});
  const std::weak_ptr<LargeValue> first = story.machine.keys().find("", "k")->large_value();
  EXPECT_FALSE(first.expired());
  story.reply(AppendKeyRequest{"", "k", filled(1)});
  EXPECT_TRUE(first.expired());
  EXPECT_TRUE(story.restart());
}

TEST(StoreLimits, HistoryIsTrimmedWithinALongEntry) {
  StoreStory story;
  story.retention.history_bytes = 0;
  std::vector<machine::Request> requests(100, {{}, operation({AppendKeyRequest{"s", "k", filled(1)}})});
  requests.push_back({{}, repeated(1, {GetKeyRequest{"s", "k", 2}})});
  std::vector<machine::Outcome> outcomes;
  story.machine.apply({{1}, story.now, story.wall, story.retention}, requests, outcomes);
  EXPECT_EQ(status_of(outcomes.back()), "compacted");
  EXPECT_TRUE(story.restart());
}

TEST(StoreHistory, AgesOutUnlessItIsManual) {
  StoreStory story;
  story.reply(CompactRequest{.space = "manual", .manual = true});
  for (const char* space : {"manual", "timed", "manual", "timed"}) story.reply(SetKeyRequest{space, "k"});
  for (const char* expected : {"ok", "compacted"}) {
    story.pass(story.retention.history_time);
    story.reply(SetKeyRequest{"", "other"});
    EXPECT_EQ(status_of(story.run({GetKeyRequest{"timed", "k", 2}})), expected);
    EXPECT_EQ(status_of(story.run({GetKeyRequest{"manual", "k", 2}})), "ok");
  }
  EXPECT_EQ(status_of(story.run({GetKeyRequest{"timed", "k", 4}})), "future-revision");
}

TEST(StoreNames, ARollbackReturnsTheNumber) {
  StoreStory story;
  const auto invoice = operation({SetKeyRequest{.key = "invoice/", .append_number = true, .digits = 3}});
  const auto clash = operation({SetKeyRequest{"", "invoice"}});
  EXPECT_EQ(status_of(story.submit(transaction_of({machine::draw("invoice"), invoice, clash}))),
            "wrong-type");
  EXPECT_EQ(status_of(story.submit(transaction_of({machine::draw("invoice"), invoice}))), "ok");
  EXPECT_EQ(story.reply(GetKeyRequest{"", "invoice/001"}).entry.value().version, 1U);
  EXPECT_EQ(story.create("invoice/001"), "wrong-type");
  EXPECT_TRUE(story.restart());
}

TEST(StoreNames, AKeyEndsWithItsSessionAfterARestart) {
  StoreStory story;
  const SetKeyRequest set{.key = "app/k", .session = machine::Guard{"app/session", 0}};
  EXPECT_EQ(status_of(story.run({set})), "fenced");
  machine::LockAcquire acquire;
  acquire.name = "app/session";
  acquire.lease = seconds(1);
  ASSERT_EQ(status_of(story.submit(acquire)), "ok");
  story.reply(set);
  for (const bool exists : {true, false}) {
    ASSERT_TRUE(story.restart());
    story.pass(milliseconds(900));
    story.reply(SetKeyRequest{"", "other"});
    EXPECT_EQ(story.reply(KeyExistsRequest{"", set.key}).exists, exists);
  }
}

}  // namespace
}  // namespace pawl::store
