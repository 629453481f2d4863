// A change may depend on a lock: it is done for who holds it when the change is applied, and for nobody else.
// So a holder that slept through the end of its lease harms nothing, though it does not know yet.
#include <gtest/gtest.h>

#include "tests/machine/lock_story.h"

namespace pawl::machine {
namespace {

class GuardStory : public LockStory {
 public:
  std::string next(std::uint64_t token, Key key = {}) {
    return text(ask(SequenceReserve{"s", 1, OnMissing::Create}, std::move(key), Guard{"a", token}));
  }
};

TEST(Guards, LetTheHolderPass) {
  GuardStory story;
  story.lock("a");
  EXPECT_EQ(story.next(1), "r0 1..1");
  story.unlock("a", 1);
  EXPECT_EQ(story.next(1), "fenced");
  EXPECT_EQ(text(story.machine.query(SequenceGet{"s"})), "r0 current 1") << "and nothing changed";
}

TEST(Guards, StopAHolderThatIsLate) {
  GuardStory story;
  story.lock("a");
  story.pass(seconds(2));
  EXPECT_EQ(story.next(1), "fenced") << "though nobody has come since";
  story.lock("a");
  EXPECT_EQ(story.next(1), "fenced");
  EXPECT_EQ(story.next(2), "r0 1..1");
}

TEST(Guards, StopWhoStandsInLine) {
  GuardStory story;
  story.lock("a");
  story.wait("a");
  EXPECT_EQ(story.next(2), "fenced");
  story.unlock("a", 1);
  EXPECT_EQ(story.next(2), "r0 1..1");
}

TEST(Guards, LetEachOfThosePassWhoShareTheLock) {
  GuardStory story;
  story.share("a", 2);
  story.share("a", 2);
  EXPECT_EQ(story.next(1), "r0 1..1");
  EXPECT_EQ(story.next(2), "r1 2..2");
}

TEST(Guards, DoNotUndoWhatIsAskedForAgain) {
  GuardStory story;
  story.lock("a");
  EXPECT_EQ(story.next(1, "k"), "r0 1..1");
  story.unlock("a", 1);
  EXPECT_EQ(story.next(1, "k"), "r0 1..1") << "it was done while the lock was held";
  story.lock("a");
  EXPECT_EQ(story.next(3, "k"), "r0 1..1")
      << "also for who holds it now, and begins anew what another one left";
}

TEST(Guards, LeaveTheKeyOfWhatCanNeverBeDoneToTheNextHolder) {
  GuardStory story;
  story.lock("a");
  story.unlock("a", 1);
  EXPECT_EQ(story.next(1, "k"), "fenced");
  story.lock("a");
  EXPECT_EQ(story.next(3, "k"), "r0 1..1");
  EXPECT_EQ(story.next(1, "k"), "r0 1..1") << "a copy of the first attempt that was long under way";
}

TEST(Guards, RememberARefusalThatACopyCouldUndo) {
  GuardStory story;
  story.lock("a");
  story.wait("a");
  EXPECT_EQ(story.next(2, "k"), "fenced");
  EXPECT_EQ(story.next(9, "l"), "fenced") << "nobody has that token yet";
  story.unlock("a", 1);
  EXPECT_EQ(story.next(2, "k"), "fenced") << "it was said that it did not happen";
  EXPECT_EQ(story.next(2, "m"), "r0 1..1");
}

TEST(Guards, HoldForWholeTransactions) {
  GuardStory story;
  story.lock("a");
  const Transaction transaction{.conditions = {}, .steps = {SequenceCreate{"s", {}}, SequenceReserve{"s"}}};
  EXPECT_EQ(text(story.ask(transaction, {}, Guard{"a", 7})), "fenced");
  EXPECT_EQ(text(story.machine.query(SequenceGet{"s"})), "not-found");
  EXPECT_EQ(text(story.ask(transaction, {}, Guard{"a", 1})), "created r0 current 0, r0 1..1");
}

TEST(Guards, NameALockAndAreForWhatIsNew) {
  const auto refusal = [](Operation operation, Guard guard) {
    const auto valid = validate(Request{{}, std::move(operation), std::move(guard)});
    return valid ? std::string("none") : valid.error().detail;
  };
  EXPECT_EQ(refusal(SequenceDelete{"s"}, {"a", 1}), "none");
  EXPECT_TRUE(refusal(SequenceDelete{"s"}, {"", 1}).starts_with("invalid guard lock: the name is empty"));
  EXPECT_EQ(refusal(LockRelease{"b", 2}, {"a", 1}),
            "acquire is the only lock operation that takes a guard: omit the guard");
  EXPECT_EQ(refusal(LockAcquire{.name = "b", .owner = "", .lease = seconds(1)}, {"a", 1}), "none");
}

}  // namespace
}  // namespace pawl::machine
