// Goal: where memory is short, nothing new is made, and whoever has something goes on with it and can be rid
// of it.

#include "core/machine/quota.h"

#include <gtest/gtest.h>

#include "core/machine/store/key_table.h"
#include "tests/machine/store_story.h"
#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

constexpr Quota kNoRoom{.sequence_bytes = 1, .lock_bytes = 1};

TEST(Quota, WhoHasSomethingGoesOn) {
  Story story;
  story.create("there");
  story.ask(LockAcquire{"lock", "me", seconds(1), {}});
  const auto fits = [&](Operation operation) {
    return story.machine.has_room_for({{}, std::move(operation)}, kNoRoom);
  };
  EXPECT_TRUE(fits(SequenceReserve{"there", 1, OnMissing::Create}));
  EXPECT_TRUE(fits(SequenceReserve{"missing", 1, OnMissing::Refuse})) << "it makes nothing";
  EXPECT_FALSE(fits(SequenceReserve{"missing", 1, OnMissing::Create}));
  EXPECT_TRUE(fits(SequenceCreate{"there", {}}));
  EXPECT_FALSE(fits(SequenceCreate{"missing", {}}));
  EXPECT_TRUE(fits(SequenceDelete{"there"}));
  EXPECT_FALSE(fits(LockAcquire{"lock", "you", seconds(1), {}}));
  EXPECT_TRUE(fits(LockRelease{"lock", 1}));
  const Request lost{"key", LockAcquire{"other", "me", seconds(1), {}}};
  EXPECT_FALSE(story.machine.has_room_for(lost, kNoRoom));
  story.ask(lost.operation, lost.key);
  EXPECT_TRUE(story.machine.has_room_for(lost, kNoRoom)) << "its answer may have been lost";
  Transaction transaction;
  transaction.steps = {SequenceDelete{"there"}, SequenceReserve{"there", 1, OnMissing::Create}};
  EXPECT_TRUE(fits(transaction));
  transaction.steps.emplace_back(SequenceCreate{"missing", {}});
  EXPECT_FALSE(fits(transaction));
}

/// Every transaction of three of these steps, on a key with and without a time to live.
TEST(Quota, AFullQuotaAdmitsNoStepsThatAddData) {
  using store::operation;
  const Bytes seven("7");
  const Bytes other("8");
  const Bytes longer(std::string(50, '1'));
  const std::vector<StoreOperation> steps = {
      operation({store::DeleteKeyRequest{.key = "k"}}),
      operation({store::DeleteKeyRequest{.key = "k", .if_value = seven}}),
      operation({store::SetKeyRequest{.key = "k", .value = seven}}),
      operation({store::SetKeyRequest{.key = "k", .value = Bytes("1"), .if_value = seven}}),
      operation({store::SetKeyRequest{.key = "k", .value = longer, .if_value = seven}}),
      operation({store::SetKeyRequest{.key = "k", .value = longer, .if_value = other}}),
      operation({store::ExtendKeyRequest{.key = "k", .ttl_ms = 60'000}}),
      operation({store::ExtendKeyRequest{.key = "k", .persist = true}}),
      operation({store::IncrementKeyRequest{.key = "k", .delta = "-3"}}),
      operation({store::AppendKeyRequest{.key = "k", .value = Bytes("0")}})};
  const std::size_t count = steps.size();
  std::uint64_t admitted = 0;
  for (const std::uint64_t ttl_ms : {0U, 60'000U}) {
    for (std::size_t i = 0; i < count * count * count; ++i) {
      store::StoreStory story;
      ASSERT_TRUE(story.run({store::SetKeyRequest{.key = "k", .value = seven, .ttl_ms = ttl_ms}}));
      const Transaction transaction{{},
                                    {steps[i / count / count], steps[i / count % count], steps[i % count]}};
      if (!story.machine.has_room_for_keys({{}, transaction}, kNoRoom)) continue;
      const std::uint64_t before = story.machine.keys().space("").key_bytes();
      if (story.submit(transaction)) ++admitted;
      EXPECT_LE(story.machine.keys().space("").key_bytes(), before) << "steps " << i << ", ttl " << ttl_ms;
    }
  }
  EXPECT_GT(admitted, 500U);
}

TEST(Quota, WhatWentTakesNothing) {
  Story story;
  const Quota quota{.sequence_bytes = 500, .lock_bytes = 500};
  const Request more{{}, SequenceCreate{"more", {}}};
  const Request claim{{}, LockAcquire{"more", "me", seconds(1), {}}};
  EXPECT_TRUE(story.machine.has_room_for(more, quota));
  story.create(std::string(400, 'a'));
  EXPECT_FALSE(story.machine.has_room_for(more, quota));
  EXPECT_TRUE(story.machine.has_room_for(claim, quota)) << "sequences take nothing from locks";
  story.ask(SequenceDelete{std::string(400, 'a')});
  EXPECT_TRUE(story.machine.has_room_for(more, quota));
  story.create("by-ten", {.increment = 10});
  story.create("by-nine", {.increment = 9});
  EXPECT_TRUE(story.machine.has_room_for(more, quota));
  story.create("by-eight", {.increment = 8});
  EXPECT_FALSE(story.machine.has_room_for(more, quota)) << "parameters of one's own take memory";
  for (const char* name : {"by-ten", "by-nine", "by-eight"}) story.ask(SequenceDelete{name});
  const Outcome locked = story.ask(LockAcquire{"lock", std::string(200, 'o'), seconds(1), {}});
  EXPECT_FALSE(story.machine.has_room_for(claim, quota));
  story.ask(LockRelease{"lock", std::get<Locked>(*locked).lock.token});
  EXPECT_TRUE(story.machine.has_room_for(claim, quota));
}

}  // namespace
}  // namespace pawl::machine
