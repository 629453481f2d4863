// A lock that is taken under another one ends with it: so whoever renews one lock, its session, keeps all
// that it has taken, and loses all of it together.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/limits.h"
#include "tests/machine/lock_story.h"

namespace pawl::machine {
namespace {

TEST(Sessions, CarryLocksForAsLongAsTheyAreRenewed) {
  LockStory story;
  EXPECT_EQ(story.lock("w/worker"), "locked 1");
  EXPECT_EQ(story.lock_under("w/a", "w/worker", 1), "locked 2");
  EXPECT_EQ(story.lock_under("w/b", "w/worker", 1), "locked 3");
  story.pass(milliseconds(900));
  story.renew("w/worker", 1);
  story.pass(milliseconds(900));
  story.tick();
  EXPECT_EQ(story.who("w/a"), "locked 2");
  story.pass(milliseconds(1300));
  story.tick();
  for (const char* name : {"w/worker", "w/a", "w/b"}) EXPECT_EQ(story.who(name), "not-found") << name;
}

TEST(Sessions, CarryLocksOfOtherRootsWhateverTheirTokens) {
  LockStory story;
  story.create("worker");
  EXPECT_EQ(story.lock("worker"), "locked 2");
  EXPECT_EQ(story.lock_under("a", "worker", 2), "locked 1");
  story.unlock("worker", 2);
  EXPECT_EQ(story.who("a"), "not-found");
}

TEST(Sessions, AreOverWhenTheyAreGivenBack) {
  LockStory story;
  story.lock("w/worker");
  story.lock_under("w/a", "w/worker", 1);
  EXPECT_EQ(story.wait("w/a"), "in line 3");
  EXPECT_EQ(story.lock("w/a", seconds(1)), "lock-held");
  EXPECT_EQ(story.unlock("w/worker", 1), "released");
  EXPECT_EQ(story.who("w/a"), "locked 3") << "whoever waited has it at once";
  EXPECT_EQ(story.turns(), std::vector<std::uint64_t>{3});
  EXPECT_EQ(story.lock_under("w/b", "w/worker", 1), "fenced") << "a late holder takes nothing";
}

TEST(Sessions, TakeTheirPlacesInLineAlong) {
  LockStory story;
  story.lock("w/worker");
  story.lock("w/a", seconds(60));
  EXPECT_EQ(story.lock_under("w/a", "w/worker", 1, seconds(60)), "in line 3");
  EXPECT_EQ(story.wait("w/a"), "in line 4");
  story.unlock("w/worker", 1);
  EXPECT_EQ(story.turn("w/a", 3), "fenced");
  story.unlock("w/a", 2);
  EXPECT_EQ(story.who("w/a"), "locked 4");
}

TEST(Sessions, MayWaitForTheirOwnLock) {
  LockStory story;
  story.lock("w/a");
  EXPECT_EQ(story.lock_under("w/a", "w/a", 1, seconds(60)), "in line 2");
  EXPECT_EQ(story.unlock("w/a", 1), "released");
  EXPECT_EQ(story.who("w/a"), "not-found");
}

TEST(Sessions, CarryNoFurtherOnesAndNotTooMany) {
  LockStory story;
  story.lock("w/worker", seconds(60));
  story.lock_under("w/a", "w/worker", 1);
  EXPECT_EQ(story.lock_under("w/b", "w/a", 2), "exhausted");
  for (std::uint64_t i = 1; i < kLocksUnderOneMax; ++i)
    ASSERT_TRUE(story.lock_under("w/l" + std::to_string(i), "w/worker", 1).starts_with("locked"));
  EXPECT_EQ(story.lock_under("w/b", "w/worker", 1), "exhausted");
  story.unlock("w/a", 2);
  EXPECT_TRUE(story.lock_under("w/b", "w/worker", 1).starts_with("locked"));
  story.unlock("w/worker", 1);
  EXPECT_EQ(story.machine.locks().count(), 0U);
}

TEST(Sessions, NeedNoLeasesBesideTheirOwn) {
  LockStory story;
  const LockAcquire forever{.name = "w/a", .owner = "", .lease = {}};
  EXPECT_FALSE(validate(Request{{}, forever})) << "nothing would end it";
  story.lock("w/worker", seconds(3600));
  EXPECT_EQ(text(story.ask(forever, {}, Guard{"w/worker", 1})), "locked 2");
  EXPECT_EQ(text(story.ask(LockRenew{"w/a", 2, seconds(1)})), "locked 2") << "which cuts nothing short";
  story.pass(seconds(3000));
  story.tick();
  EXPECT_EQ(story.who("w/a"), "locked 2");
  story.unlock("w/worker", 1);
  EXPECT_EQ(story.who("w/a"), "not-found");
  EXPECT_FALSE(story.machine.locks().next_end().has_value());
}

TEST(Sessions, MayBeOverWhileTheyAreStillInTheBooks) {
  LockStory story;
  story.lock("w/z");
  story.lock_under("w/s", "w/z", 1);
  for (int i = 0; i < 20; ++i) story.lock("w/a" + std::to_string(i));
  story.pass(seconds(2));
  EXPECT_EQ(story.lock_under("w/z", "w/s", 2), "exhausted") << "an entry ends only so many, and z is over";
  EXPECT_EQ(story.lock_under("w/q", "w/z", 1), "fenced");
  EXPECT_EQ(story.who("w/s"), "not-found");
}

TEST(Sessions, OfOneKeyAreTwoRequestsUnderTwoOfThem) {
  LockStory story;
  const LockAcquire acquire{.name = "w/a", .owner = "", .lease = seconds(1)};
  story.lock("w/one", seconds(60));
  story.lock("w/two", seconds(60));
  EXPECT_EQ(text(story.ask(acquire, "k", Guard{"w/one", 1})), "locked 3");
  EXPECT_EQ(text(story.ask(acquire, "k", Guard{"w/one", 1})), "locked 3");
  EXPECT_EQ(text(story.ask(acquire, "k", Guard{"w/two", 2})), "key-reused");
}

TEST(Sessions, StayWhatTheyAreOverTheDisk) {
  LockStory story;
  story.lock("w/worker");
  story.lock_under("w/a", "w/worker", 1);
  StateMachine copy;
  for (const Row& row : story.machine.rows()) {
    if (std::holds_alternative<MachineHead>(row)) {
      EXPECT_TRUE(copy.restore(row));
    }
  }
  for (const Row& row : story.machine.rows()) {
    if (std::holds_alternative<Root>(row) || std::holds_alternative<Lock>(row)) {
      EXPECT_TRUE(copy.restore(row));
    }
  }
  EXPECT_EQ(copy.digest(), story.machine.digest());
  std::vector<Outcome> outcomes;
  const Request release{{}, LockRelease{"w/worker", 1}};
  copy.apply({LogIndex{9}, story.now, story.wall}, {release}, outcomes);
  EXPECT_EQ(copy.locks().count(), 0U);
}

TEST(Sessions, ComeOfAnotherNodeInAnyOrderAndEachOnce) {
  LockStory story;
  story.lock("w/worker");
  story.lock_under("w/a", "w/worker", 1);
  (void)story.ask(SequenceCreate{"orders", {}});
  std::vector<Row> rows = story.machine.rows();
  const auto is_head = [](const Row& row) { return std::holds_alternative<MachineHead>(row); };
  std::erase_if(rows, [&](const Row& row) { return is_head(row) || std::holds_alternative<Root>(row); });
  ASSERT_EQ(rows.size(), 3U);
  for (int turn = 0; turn < 3; ++turn) {
    std::ranges::rotate(rows, rows.begin() + 1);
    StateMachine copy;
    ASSERT_TRUE(copy.restore(Row{story.machine.head()}));
    ASSERT_TRUE(copy.restore(Root{"w", 2}));
    for (const Row& row : rows) EXPECT_TRUE(copy.restore(row));
    for (const Row& row : rows) EXPECT_FALSE(copy.restore(row));
  }
}

TEST(Sessions, OfAnotherNodesWordNothingImpossibleComes) {
  LockStory story;
  story.lock("w/worker");
  StateMachine copy;
  ASSERT_TRUE(copy.restore(Row{story.machine.head()}));
  ASSERT_TRUE(copy.restore(Root{"w", 1}));
  Lock lock{.name = "w/a",
            .owner = "",
            .token = 1,
            .lease = seconds(1),
            .ends = {1},
            .session = Guard{"w/worker", UINT64_MAX}};
  EXPECT_FALSE(copy.restore(Row{lock})) << "nobody has that token yet";
  EXPECT_FALSE(copy.restore(Row{Sequence{.name = std::string("a\0b", 3)}})) << "its row could not be read";
}

}  // namespace
}  // namespace pawl::machine
