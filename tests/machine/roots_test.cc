// One counter for each root: revisions, incarnations and tokens alike, and a floor for roots that are gone.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/limits.h"
#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

using Numbers = std::vector<std::uint64_t>;

class Roots : public ::testing::Test {
 protected:
  std::uint64_t revision(const std::string& name) {
    return std::get<Reserved>(*story.ask(draw(name))).revision;
  }
  std::uint64_t token(const std::string& name) {
    return std::get<Locked>(*story.ask(LockAcquire{.name = name, .owner = "", .lease = seconds(1)}))
        .lock.token;
  }
  Numbers revisions(std::vector<Step> steps) {
    const Outcome outcome = story.ask(Transaction{{}, std::move(steps)});
    Numbers numbers;
    for (const StepAnswer& answer : std::get<Transacted>(*outcome).answers)
      if (const auto* reserved = std::get_if<Reserved>(&answer)) numbers.push_back(reserved->revision);
    return numbers;
  }
  std::ptrdiff_t root_rows() const {
    return std::ranges::count_if(story.machine.rows(),
                                 [](const Row& it) { return std::holds_alternative<Root>(it); });
  }
  void start_again() {
    StoredState stored;
    for (Row& row : story.machine.rows()) stored.add(std::move(row));
    const Digest before = story.machine.digest();
    story.machine = StateMachine(std::move(stored));
    EXPECT_EQ(story.machine.digest(), before);
  }

  Story story;
};

TEST_F(Roots, AllUnderOneCountTogetherAndOthersApart) {
  EXPECT_EQ((Numbers{revision("shop"), revision("shop/a"), token("shop/lock"), revision("x{shop}"),
                     revision("shop")}),
            (Numbers{1, 2, 3, 4, 5}));
  EXPECT_EQ(revision("other"), 1U);
  EXPECT_EQ(token("third"), 1U);
}

TEST_F(Roots, ARootThatIsOneSequenceTakesNoRowOfItsOwn) {
  revision("orders");
  revision("orders");
  EXPECT_EQ(root_rows(), 0);
  start_again();
  EXPECT_EQ(token("orders"), 3U);
  EXPECT_EQ(root_rows(), 1);
}

TEST_F(Roots, ATagIsNoSequenceOfItsText) {
  revision("a/b");
  revision("a/b");
  EXPECT_EQ(revision("{a/b}"), 1U);
}

TEST_F(Roots, WhatIsGoneCostsNothingAndItsNumbersNeverComeAgain) {
  EXPECT_EQ(token("job"), 1U);
  story.ask(LockRelease{"job", 1});
  EXPECT_EQ(root_rows(), 0);
  start_again();
  EXPECT_EQ(token("job"), 3U);
  story.pass(seconds(2));
  EXPECT_EQ(token("job"), 4U) << "after its lease ran out";
  for (int i = 0; i < 10; ++i) revision("orders");
  story.remove("orders");
  EXPECT_EQ(token("orders"), 15U) << "above all that the sequence of that name had";
}

TEST_F(Roots, TheFloorNeverSinks) {
  revision("small");
  for (int i = 0; i < 10; ++i) revision("large");
  story.remove("large");
  story.remove("small");
  EXPECT_EQ(revision("large"), 12U);
}

TEST_F(Roots, ARequestCountsOnceUnderEachRoot) {
  revision("b");
  EXPECT_EQ(revisions({draw("a/1"), draw("a/2"), draw("b"), draw("a/1")}), (Numbers{1, 1, 2, 1}));
  EXPECT_EQ(revision("a/1"), 2U);
}

TEST_F(Roots, ANameThatBeginsTwiceInOneRequestHasTwoIncarnations) {
  EXPECT_EQ(revisions({draw("a"), SequenceDelete{"a"}, draw("a")}), (Numbers{1, 2}));
}

TEST_F(Roots, WhatIsRefusedCountsNothing) {
  revision("a/1");
  const Digest before = story.machine.digest();
  EXPECT_FALSE(
      story.ask(Transaction{{}, {draw("a/2"), draw("b/1"), SequenceDelete{"a/1"}, SequenceReserve{"none"}}}));
  EXPECT_EQ(story.machine.digest(), before);
  EXPECT_EQ((Numbers{revision("a/1"), revision("b/1")}), (Numbers{2, 1}));
}

TEST_F(Roots, AGuardIsStillToComeByItsOwnRoot) {
  for (int i = 0; i < 10; ++i) revision("busy");
  EXPECT_EQ(text(story.ask(draw("job/n"), "k", Guard{"job", 1})), "fenced");
  EXPECT_EQ(token("job"), 1U);
  EXPECT_EQ(text(story.ask(draw("job/n"), "k", Guard{"job", 1})), "fenced") << "a late copy stays refused";
}

TEST_F(Roots, EntriesFromBeforeKeepTheirNumbersAndAllThatFollowsIsAbove) {
  story.edition = legacy::Edition::Second;
  EXPECT_EQ((Numbers{revision("a"), revision("b/1"), token("a"), token("c")}), (Numbers{1, 1, 3, 4}));
  for (int i = 0; i < 20; ++i) revision("b/1");
  story.ask(LockRelease{"a", 3});
  EXPECT_EQ(root_rows(), 0);
  start_again();
  story.edition = legacy::Edition::Current;
  EXPECT_EQ((Numbers{token("a"), revision("b/1"), revision("b/2"), token("new")}), (Numbers{5, 22, 23, 5}));
  start_again();
}

TEST_F(Roots, ASequenceFromBeforeNeverStaysAtItsRevision) {
  story.edition = legacy::Edition::Second;
  for (int i = 0; i < 10; ++i) revisions({draw("shop/a"), draw("shop/b")});
  revision("shop/b");
  story.edition = legacy::Edition::Current;
  EXPECT_EQ(revisions({draw("shop/a"), draw("shop/b")}), (Numbers{11, 12}));
}

// The number is that of the last version before roots counted.
TEST_F(Roots, EntriesFromBeforeMakeTheVeryStatesThatTheyMade) {
  story.edition = legacy::Edition::Second;
  story.rules.level = kSequenceGuardLevel - 1;
  const std::int64_t ms = story.wall.ns / 1'000'000;
  const std::vector<std::string> names{"a", "a/x", "{a}y", "b/z"};
  Hasher told;
  for (std::uint64_t i = 0; i < 2000; ++i, story.pass(milliseconds(10))) {
    const std::string& name = names[i * 7 % 11 % 4];
    const SequenceReserve one{name, 1, OnMissing::Create};
    const std::vector<Operation> operations{one,
                                            SequenceDelete{name},
                                            one,
                                            SequenceAlter{.name = name, .restart = 5},
                                            LockAcquire{name, "", seconds(1), seconds(1)},
                                            LockRelease{name, i / 4},
                                            Transaction{{}, std::vector<Step>(20, one)}};
    const Key key = i % 3 == 0 ? Key() : key_of_time(ms, static_cast<int>(i % 700));
    const Outcome outcome = story.ask(operations[i % 7], key);
    told.add(std::uint64_t{outcome ? outcome->index() : 99}).add(story.machine.digest().low);
  }
  EXPECT_EQ(told.finish().low, 0xf6f03c46d0844b15U);
}

TEST_F(Roots, AtTheEndOfItsNumbersWhatIsThereCanStillBeGivenUp) {
  story.machine = StateMachine(StoredState{.head = {.floor = kNumberMax - 1}, .sequences = {}});
  EXPECT_EQ(token("a"), kNumberMax);
  EXPECT_EQ(text(story.ask(draw("a/1"))), "exhausted");
  EXPECT_EQ(text(story.ask(LockRenew{"a", kNumberMax, seconds(1)})), "locked " + std::to_string(kNumberMax));
  EXPECT_EQ(text(story.ask(LockRelease{"a", kNumberMax})), "released");
  EXPECT_EQ(text(story.ask(draw("b"))), "exhausted");
}

TEST_F(Roots, AStateInWhichNumbersWouldComeAgainIsRefused) {
  const Lock claim{.name = "a/l", .owner = "", .token = 5, .lease = seconds(1), .ends = {1}};
  const Sequence sequence{.name = "a/s", .revision = 5, .incarnation = 2};
  for (const Row& row : {Row(claim), Row(sequence)}) {
    for (const std::uint64_t counter : {4U, 5U}) {
      StateMachine copy;
      EXPECT_FALSE(copy.restore(row)) << "without its root";
      ASSERT_TRUE(copy.restore(Root{"a", counter}));
      EXPECT_EQ(copy.restore(row), counter == 5);
      EXPECT_FALSE(copy.restore(Root{"a", 9})) << "twice";
    }
  }
  for (const Root& root : {Root{"", 1}, Root{"a", 0}, Root{"a", kNumberMax + 1}})
    EXPECT_FALSE(StateMachine().restore(root));
}

}  // namespace
}  // namespace pawl::machine
