// A lock has one holder at a time, until it is given back or its lease is over by cluster time; each holding
// has a larger token than all before it.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "tests/machine/lock_story.h"

namespace pawl::machine {
namespace {

TEST(Locks, HaveOneHolderAtATime) {
  LockStory story;
  EXPECT_EQ(story.lock("a"), "locked 1");
  EXPECT_EQ(story.lock("a"), "lock-held");
  EXPECT_EQ(story.lock("b"), "locked 1") << "another lock";
  EXPECT_EQ(story.unlock("a", 1), "released");
  EXPECT_EQ(story.lock("a"), "locked 3");
  EXPECT_EQ(story.who("a"), "locked 3");
  EXPECT_EQ(story.who("c"), "not-found");
}

TEST(Locks, EndWithTheirLeases) {
  LockStory story;
  story.lock("a");
  story.pass(seconds(1));
  EXPECT_EQ(story.lock("a"), "lock-held") << "a holder whose clock is slow may still believe in it";
  story.pass(milliseconds(63));
  EXPECT_EQ(story.renew("a", 1), "fenced") << "it was over before this entry";
  EXPECT_EQ(story.lock("a"), "locked 2");
  EXPECT_EQ(story.unlock("a", 1), "fenced") << "a late holder frees nothing";
  EXPECT_EQ(story.who("a"), "locked 2");
}

TEST(Locks, EndThoughNobodyAsks) {
  LockStory story;
  story.lock("a");
  story.pass(seconds(2));
  EXPECT_EQ(story.who("a"), "locked 1") << "who only looks changes nothing";
  story.tick();
  EXPECT_EQ(story.who("a"), "not-found");
  EXPECT_FALSE(story.machine.locks().next_end().has_value());
}

TEST(Locks, AreRenewedAndNeverCutShort) {
  LockStory story;
  story.lock("a");
  story.pass(milliseconds(900));
  EXPECT_EQ(story.renew("a", 1, seconds(10)), "locked 1");
  EXPECT_EQ(story.renew("a", 1, milliseconds(100)), "locked 1") << "an older renewal that comes late";
  story.pass(seconds(9));
  EXPECT_EQ(story.lock("a"), "lock-held");
}

TEST(Locks, PassToWhoeverHasWaitedLongest) {
  LockStory story;
  EXPECT_EQ(story.wait("a"), "locked 1") << "there is nobody to wait for";
  EXPECT_EQ(story.wait("a"), "in line 2");
  EXPECT_EQ(story.wait("a"), "in line 3");
  EXPECT_EQ(story.lock("a"), "lock-held");
  EXPECT_EQ(story.turn("a", 2), "in line 2");
  EXPECT_EQ(story.unlock("a", 1), "released");
  EXPECT_EQ(story.turns(), std::vector<std::uint64_t>{2});
  EXPECT_EQ(story.turn("a", 2), "locked 2");
  EXPECT_EQ(story.turn("a", 1), "fenced");
  story.pass(milliseconds(1063));
  EXPECT_EQ(story.lock("a"), "lock-held") << "the second's lease is over, and it is the third's";
  EXPECT_EQ(story.who("a"), "locked 3");
}

TEST(Locks, PassOverWhoHasLeftTheLine) {
  LockStory story;
  story.lock("a", seconds(5));
  story.wait("a", seconds(1));
  story.wait("a", seconds(1));
  story.wait("a", seconds(1));
  story.wait("a", seconds(20));
  EXPECT_EQ(story.unlock("a", 3), "released") << "it gives up its place";
  EXPECT_EQ(story.renew("a", 4, seconds(9)), "in line 4") << "it keeps its place for longer";
  story.pass(seconds(2));
  EXPECT_EQ(story.renew("a", 2), "fenced") << "it waited no longer than it had said";
  EXPECT_EQ(story.unlock("a", 1), "released");
  EXPECT_EQ(story.who("a"), "locked 4");
  EXPECT_EQ(story.unlock("a", 4), "released");
  EXPECT_EQ(story.who("a"), "locked 5");
}

TEST(Locks, AskedForAgainUnderTheSameKeyAreTheSame) {
  LockStory story;
  EXPECT_EQ(story.lock("a", seconds(1), "k"), "locked 1");
  EXPECT_EQ(story.lock("a", seconds(1), "k"), "locked 1");
  EXPECT_EQ(story.lock("a", seconds(2), "k"), "key-reused");
  story.pass(seconds(2));
  EXPECT_EQ(story.lock("a", seconds(1), "k"), "locked 1") << "what was said, though it is over";
  EXPECT_EQ(story.who("a"), "not-found");
}

TEST(Locks, ShareTheirNumbersWithSequences) {
  LockStory story;
  story.create("s");
  EXPECT_EQ(story.lock("s"), "locked 2") << "a sequence of that name is something else";
  story.remove("s");
  story.create("s");
  EXPECT_EQ(story.lock("s/t"), "locked 5");
}

TEST(Locks, ManyThatEndAtOnceLeaveBitByBitAndAreFreeAllTheSame) {
  LockStory story;
  for (int i = 0; i < 40; ++i) story.lock("lock" + std::to_string(100 + i));
  story.pass(seconds(2));
  story.tick();
  EXPECT_EQ(story.machine.locks().count(), 24U) << "16 an entry, and 2 more a request";
  EXPECT_EQ(story.lock("lock139"), "locked 2") << "over is over, in the books or not";
  story.tick();
  EXPECT_EQ(story.machine.locks().count(), 1U);
}

TEST(Locks, ComeBackFromTheirRows) {
  LockStory story;
  story.lock("a", seconds(5));
  story.lock("b");
  story.wait("b");
  StoredState stored;
  for (Row& row : story.machine.rows()) stored.add(std::move(row));
  LockStory again(std::move(stored));
  EXPECT_EQ(again.machine.digest(), story.machine.digest());
  again.now = story.now + seconds(2);
  EXPECT_EQ(again.lock("a"), "lock-held");
  EXPECT_EQ(again.lock("b"), "lock-held");
  EXPECT_EQ(again.who("b"), "locked 2");
}

TEST(Locks, AreRefusedOutsideTheirLimits) {
  const auto refusal = [](Operation operation) {
    const auto valid = validate(Request{{}, std::move(operation)});
    return valid ? std::string("none") : valid.error().detail;
  };
  EXPECT_EQ(refusal(LockAcquire{"a", "", kLeaseMin, {}}), "none");
  EXPECT_EQ(refusal(LockAcquire{"a", "", kLeaseMax, kLeaseMax}), "none");
  EXPECT_EQ(refusal(LockAcquire{"a", "", milliseconds(99), {}}),
            "the lease is 99 ms: must be 100 to 86400000");
  EXPECT_EQ(refusal(LockRenew{"a", 1, kLeaseMax + milliseconds(1)}),
            "the lease is 86400001 ms: must be 100 to 86400000");
  EXPECT_TRUE(refusal(LockRelease{"", 1}).starts_with("the name is empty"));
  EXPECT_TRUE(refusal(LockAcquire{"a", "x\ny", seconds(1), {}}).starts_with("the owner contains a control"));
}

}  // namespace
}  // namespace pawl::machine
