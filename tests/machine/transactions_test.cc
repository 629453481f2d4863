// A transaction does all of its steps or none, and each step sees those before it. An altered sequence goes
// on as a new one.
#include <gtest/gtest.h>

#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

SequenceReserve take(const std::string& name) { return {name, 1, OnMissing::Create}; }

TEST(Transactions, StepsSeeThoseBeforeThem) {
  Story story;
  EXPECT_EQ(
      text(story.ask(Transaction{{}, {take("a"), take("a"), SequenceGet{"a"}, SequenceReserve{"a", 3}}})),
      "r0 1..1, r0 2..2, r0 current 2, r0 3..5");
  EXPECT_EQ(text(story.ask(Transaction{{}, {SequenceDelete{"a"}, SequenceGet{"a"}, take("a")}})),
            "deleted, missing, r0 1..1");
}

TEST(Transactions, ARefusedStepTakesBackAllOthers) {
  Story story;
  story.create("a", {.max = 3});
  story.create("b");
  const Digest before = story.machine.digest();
  const Outcome refused =
      story.ask(Transaction{{},
                            {take("new"), SequenceDelete{"b"}, take("b"),
                             SequenceAlter{.name = "a", .max = 2}, take("a"), SequenceReserve{"a", 5}}});
  EXPECT_EQ(text(refused), "exhausted");
  EXPECT_TRUE(refused.error().detail.starts_with("step 6 of 6 (a): ")) << refused.error().detail;
  EXPECT_EQ(story.machine.digest(), before);
  EXPECT_EQ(story.get("new"), "not-found");
  EXPECT_EQ(story.get("b"), "r0 current 0");
  // What went away and came back leaves rows that say the same.
  for (const RowChange& change : story.machine.take_row_changes().apart()) {
    if (change.key == RowKey(SequenceRowKey{"new"})) {
      EXPECT_FALSE(change.row.has_value());
    }
  }
}

TEST(Transactions, ADeleteOfNothingRefusesNothing) {
  Story story;
  EXPECT_EQ(text(story.ask(Transaction{{}, {SequenceDelete{"a"}, take("a")}})), "missing, r0 1..1");
  EXPECT_EQ(text(story.ask(Transaction{{}, {SequenceReserve{"b", 1}}})), "not-found");
}

TEST(Transactions, ConditionsMustHold) {
  Story story;
  const SequenceStands none{"a", 0, 0};
  EXPECT_EQ(text(story.ask(Transaction{{none}, {take("a")}})), "r0 1..1");
  EXPECT_EQ(text(story.ask(Transaction{{none}, {take("a")}})), "conflict");
  EXPECT_EQ(text(story.ask(Transaction{{SequenceStands{"a", 1, 1}}, {take("a")}})), "r1 2..2");
  EXPECT_EQ(text(story.ask(Transaction{{SequenceStands{"a", 1, 1}}, {take("a")}})), "conflict");
  EXPECT_EQ(text(story.ask(Transaction{{SequenceStands{"a", 2, 2}}, {take("a")}})), "conflict");
  EXPECT_EQ(story.get("a"), "r1 current 2");
}

TEST(Transactions, AKeyIsThatOfTheirFirstRoot) {
  Story story;
  const Transaction both{{}, {take("a"), take("b")}};
  EXPECT_EQ(text(story.ask(both, "k")), "r0 1..1, r0 1..1");
  EXPECT_EQ(text(story.ask(both, "k")), "r0 1..1, r0 1..1");
  EXPECT_EQ(story.get("a"), "r0 current 1");
  EXPECT_EQ(text(story.ask(Transaction{{}, {take("a"), take("c")}}, "k")), "key-reused");
  EXPECT_EQ(story.next("a", "k"), "key-reused");
  EXPECT_EQ(story.next("b", "k"), "r1 2..2");
}

TEST(Transactions, HaveLimits) {
  const auto of = [](std::size_t steps, std::size_t name_bytes) {
    return Transaction{{}, std::vector<Step>(steps, take(std::string(name_bytes, 'n')))};
  };
  EXPECT_TRUE(validate(Request{{}, of(1, 1)}).has_value());
  EXPECT_FALSE(validate(Request{{}, Transaction{}}).has_value());
  // 32 bytes for the whole, and 32 for each step beside its name.
  constexpr std::size_t kEach = 32 + 32;
  const std::size_t most = (kTransactionBytesMax - 32) / kEach;
  EXPECT_TRUE(validate(Request{{}, of(most, 32)}).has_value());
  EXPECT_FALSE(validate(Request{{}, of(most + 1, 32)}).has_value());
  EXPECT_TRUE(validate(Request{"k", of(most, 32)}).has_value());
  const auto wrong = validate(Request{{}, Transaction{{}, {take("a"), SequenceReserve{"a", 0}}}});
  ASSERT_FALSE(wrong.has_value());
  EXPECT_TRUE(wrong.error().detail.starts_with("step 2: ")) << wrong.error().detail;
}

TEST(Alter, GoesOnWithOtherParameters) {
  Story story;
  story.create("s", {.max = 2});
  EXPECT_EQ(story.reserve("s", 2), "r1 1..2");
  EXPECT_EQ(story.next("s"), "exhausted");
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .max = 100})), "r0 current 2");
  EXPECT_EQ(story.next("s"), "r1 3..3");
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .increment = 10})), "r0 current 3");
  EXPECT_EQ(story.next("s"), "r1 13..13");
}

TEST(Alter, RestartsWhereItIsTold) {
  Story story;
  story.create("s", {.initial = 20, .increment = 4, .min = 5, .max = 36, .cycle = true});
  EXPECT_EQ(story.reserve("s", 4), "r1 24..36");
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .restart = 24})), "r0 current 20");
  EXPECT_EQ(story.next("s"), "r1 24..24");
}

TEST(Alter, RefusesWhatWouldNotGoOn) {
  Story story;
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .max = 1})), "not-found");
  story.create("s");
  story.reserve("s", 5);
  const Digest before = story.machine.digest();
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .max = 5})), "exhausted");
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .restart = INT64_MIN})), "exhausted");
  EXPECT_EQ(story.machine.digest(), before);
  EXPECT_FALSE(validate(Request{{}, SequenceAlter{.name = "s"}}).has_value());
  EXPECT_FALSE(validate(Request{{}, SequenceAlter{.name = "s", .increment = 0}}).has_value());
}

}  // namespace
}  // namespace pawl::machine
