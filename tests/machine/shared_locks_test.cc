// Locks that several hold together: a semaphore, and those who read while nobody writes. Each says with how
// many it can live, and nobody overtakes who came before.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "tests/machine/lock_story.h"

namespace pawl::machine {
namespace {

constexpr std::uint64_t kAll = kLockHoldersMax;
using Tokens = std::vector<std::uint64_t>;

TEST(SharedLocks, AreHeldByAsManyAsTheySay) {
  LockStory story;
  EXPECT_EQ(story.share("a", 2), "locked 1");
  EXPECT_EQ(story.share("a", 2), "locked 2");
  EXPECT_EQ(story.share("a", 2), "lock-held");
  EXPECT_EQ(story.unlock("a", 1), "released");
  EXPECT_EQ(story.share("a", 2), "locked 4");
  EXPECT_EQ(story.renew("a", 2), "locked 2");
}

TEST(SharedLocks, LetNobodyInWhomOneOfThemDoesNotAllow) {
  LockStory story;
  EXPECT_EQ(story.share("a", 3), "locked 1");
  EXPECT_EQ(story.share("a", 2), "locked 2");
  EXPECT_EQ(story.share("a", 3), "lock-held") << "the second one lives with one other";
  EXPECT_EQ(story.unlock("a", 2), "released");
  EXPECT_EQ(story.share("a", 3), "locked 4");
}

TEST(SharedLocks, KeepTheirOrderSoThatNobodyWaitsForEver) {
  LockStory story;
  story.share("a", kAll);
  story.share("a", kAll);
  EXPECT_EQ(story.wait("a"), "in line 3") << "who writes waits for those who read";
  EXPECT_EQ(story.share("a", kAll, seconds(10)), "in line 4") << "and whoever reads later, for him";
  EXPECT_EQ(story.share("a", kAll), "lock-held");
  story.unlock("a", 1);
  EXPECT_EQ(story.turns(), Tokens{});
  story.unlock("a", 2);
  EXPECT_EQ(story.turns(), Tokens{3});
  story.unlock("a", 3);
  EXPECT_EQ(story.turns(), Tokens{4});
}

TEST(SharedLocks, PassToAllAtOnceWhoShareThem) {
  LockStory story;
  story.lock("a");
  story.share("a", kAll, seconds(10));
  story.share("a", kAll, seconds(10));
  story.wait("a");
  story.share("a", kAll, seconds(10));
  story.unlock("a", 1);
  EXPECT_EQ(story.turns(), (Tokens{2, 3}));
  EXPECT_EQ(story.turn("a", 3), "locked 3");
  EXPECT_EQ(story.turn("a", 5), "in line 5");
}

TEST(SharedLocks, PassOnWhenWhoeverStandsBetweenLeavesTheLine) {
  LockStory story;
  story.share("a", kAll);
  story.wait("a", seconds(10));
  story.share("a", kAll, seconds(10));
  EXPECT_EQ(story.unlock("a", 2), "released");
  EXPECT_EQ(story.turns(), (Tokens{2, 3})) << "one hears that its place is gone";
}

TEST(SharedLocks, EndEachWithItsOwnLease) {
  LockStory story;
  story.share("a", 2);
  story.pass(milliseconds(600));
  story.share("a", 2);
  story.pass(milliseconds(600));
  EXPECT_EQ(story.share("a", 2), "locked 3") << "the first one is over";
  EXPECT_EQ(story.renew("a", 1), "fenced");
  EXPECT_EQ(story.renew("a", 2), "locked 2");
}

TEST(Locks, AreListedWithThoseWhoWait) {
  LockStory story;
  story.share("a/1", 2);
  story.share("a/1", 2);
  story.wait("a/1");
  story.lock("a/2");
  story.lock("b");
  const auto list = [&](const LockList& wanted) {
    const Outcome outcome = story.machine.query(wanted);
    std::string text;
    const auto& page = std::get<LocksListed>(*outcome);
    for (const ListedClaim& claim : page.claims)
      text += claim.lock.name + ":" + std::to_string(claim.lock.token) + (claim.holds ? " " : "? ");
    return text + (page.more ? "..." : ".");
  };
  EXPECT_EQ(list({}), "a/1:1 a/1:2 a/1:3? a/2:4 b:1 .");
  EXPECT_EQ(list({.prefix = "a/"}), "a/1:1 a/1:2 a/1:3? a/2:4 .");
  EXPECT_EQ(list({.prefix = "a/", .limit = 2}), "a/1:1 a/1:2 ...");
  EXPECT_EQ(list({.prefix = "a/", .after = "a/1", .after_token = 2, .limit = 2}), "a/1:3? a/2:4 .");
  EXPECT_EQ(list({.prefix = "b", .after = "a/1", .after_token = 2}), "b:1 .");
  EXPECT_EQ(list({.after = "c"}), ".");
}

TEST(SharedLocks, ComeBackFromTheirRows) {
  LockStory story;
  story.share("a", 2);
  story.share("a", 2);
  story.share("a", 2, seconds(10));
  StoredState stored;
  for (Row& row : story.machine.rows()) stored.add(std::move(row));
  LockStory again(std::move(stored));
  EXPECT_EQ(again.machine.digest(), story.machine.digest());
  EXPECT_EQ(again.turn("a", 2), "locked 2");
  EXPECT_EQ(again.turn("a", 3), "in line 3");
}

TEST(SharedLocks, AreRefusedForNobodyAndForTooMany) {
  for (const std::uint64_t most : {std::uint64_t{0}, kAll + 1}) {
    const auto valid = validate(Request{{}, LockAcquire{"a", "", seconds(1), {}, most}});
    ASSERT_FALSE(valid.has_value());
    EXPECT_TRUE(valid.error().detail.ends_with("must be 1 to 1000")) << valid.error().detail;
  }
}

}  // namespace
}  // namespace pawl::machine
