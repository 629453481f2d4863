// To whom a key belongs, what is kept of its answer, and that nobody can take the room of others.
#include <gtest/gtest.h>

#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

Transaction draws(const std::string& name, std::size_t count) {
  return {{}, std::vector<Step>(count, draw(name))};
}
std::int64_t ms_of(const Story& story) { return story.wall.ns / milliseconds(1).ns; }

TEST(Remembering, AKeyBelongsToARoot) {
  Story story;
  EXPECT_EQ(text(story.ask(draws("a/x", 1), "k")), "r0 1..1");
  EXPECT_EQ(text(story.ask(draws("b/x", 1), "k")), "r0 1..1") << "a transaction under another root";
  EXPECT_EQ(text(story.ask(draw("a/x"), "k")), "key-reused");
  EXPECT_EQ(text(story.ask(draw("c/x"), "k")), "r0 1..1");
  EXPECT_EQ(text(story.ask(draw("c/y"), "k")), "key-reused")
      << "and is never told the numbers of another name";
}

TEST(Remembering, KeysFromWhenTheyBelongedToNamesAreStillKnown) {
  Story story;
  for (const std::string& key : {std::string("k"), key_of_time(ms_of(story))}) {
    story.edition = legacy::Edition::Second;
    const std::vector<Operation> asked{draw("a/x"), draw("a/y"), draws("a/x", 30)};
    std::vector<Outcome> first;
    for (const Operation& it : asked) first.push_back(story.ask(it, key));
    story.edition = legacy::Edition::Current;
    for (std::size_t i = 0; i < asked.size(); ++i) EXPECT_EQ(story.ask(asked[i], key), first[i]);
  }
}

TEST(Remembering, OfALongAnswerItsRevisionIsKept) {
  Story story;
  const Outcome whole = story.ask(draws("a", 16), "short");
  EXPECT_EQ(story.ask(draws("a", 16), "short"), whole);
  ASSERT_TRUE(story.ask(draws("a", 17), "long"));
  story.next("a");
  const Error again = story.ask(draws("a", 17), "long").error();
  EXPECT_EQ(again.code, ErrorCode::AlreadyDone);
  EXPECT_EQ(again.revision, 2U);
  EXPECT_TRUE(again.detail.starts_with("already done at revision 2"));
  EXPECT_EQ(story.get("a"), "r2 current 34");
}

TEST(Remembering, OfALongAnswerItsBranchIsKept) {
  Story story;
  const Transaction once{{SequenceStands{"a"}}, draws("a", 17).steps, draws("a", 17).steps};
  for (const char* key : {"won", "lost"}) story.ask(once, key);
  EXPECT_FALSE(story.ask(once, "won").error().took_else);
  EXPECT_TRUE(story.ask(once, "lost").error().took_else);
}

TEST(Remembering, WhoAsksAgainForALockOfALongNameLearnsItsToken) {
  Story story;
  const LockAcquire acquire{.name = std::string(300, 'l'), .owner = "", .lease = seconds(1)};
  const std::uint64_t token = std::get<Locked>(*story.ask(acquire, "k")).lock.token;
  EXPECT_EQ(story.ask(acquire, "k").error().revision, token);
}

TEST(Remembering, ALongRefusalStaysTheSameRefusal) {
  Story story;
  const Transaction missing{{}, {SequenceReserve{std::string(1000, 'n')}}};
  EXPECT_GT(story.ask(missing, "k").error().detail.size(), 1000U);
  EXPECT_EQ(text(story.ask(missing, "k")), "not-found");
  EXPECT_LT(story.ask(missing, "k").error().detail.size(), 256U);
}

TEST(Remembering, WhatEntriesSayCountsFromThenOn) {
  Story story(Retention{.time = seconds(100)});
  story.ask(draw("a"), "k");
  story.pass(seconds(50));
  EXPECT_EQ(text(story.ask(draw("a"), "k")), "r0 1..1");
  story.retention.time = seconds(10);
  EXPECT_EQ(text(story.ask(draw("a"), "k")), "r1 2..2");
}

TEST(Remembering, AFloodFromAClockThatIsAheadRefusesNobodyElseOnWhateverRoots) {
  Story story(Retention{.timed_max = 2000});
  int refused = 0;
  for (int second = 0; second < 200; ++second, story.pass(seconds(1))) {
    for (int i = 0; i < 3000; ++i) {
      const Outcome flood =
          story.ask(draw("flood" + std::to_string(i)), key_of_time(ms_of(story) + 55'000, i));
      refused += text(flood) == "keys-full" ? 1 : 0;
    }
    // Each asks twice, the second time half a minute later.
    for (int i = 0; i < 10; ++i)
      for (const int ago : {0, std::min(second, 30)})
        ASSERT_EQ(text(story.ask(draw("right" + std::to_string((second - ago) * 10 + i)),
                                 key_of_time(ms_of(story) - ago * 1000, i))),
                  "r0 1..1")
            << second;
    ASSERT_LE(story.machine.answered().timed_count(), 4000U);
  }
  EXPECT_GT(refused, 0);
}

TEST(Remembering, AFewRootsThatTakeAllRoomForFreeFormKeysLeaveOthersTheirs) {
  Story story(Retention{.free_form_max = 4 * kRoots});
  for (int root = 0; root < 8; ++root)
    for (int i = 0; story.ask(draw("flood" + std::to_string(root)), std::to_string(i)); ++i) continue;
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(story.ask(draw("modest"), std::to_string(i)));
  EXPECT_EQ(text(story.ask(draw("modest"), "one more")), "keys-full");
}

TEST(Remembering, TheCalendarNeverGoesBack) {
  Story story;
  const std::int64_t ms = ms_of(story);
  story.ask(draw("a"));
  story.wall = story.wall + seconds(-3600);
  EXPECT_TRUE(story.ask(draw("a"), key_of_time(ms)));
  const Outcome time = story.ask(SequenceReserve{"time", 1, OnMissing::CreateFollowingClock});
  EXPECT_EQ(std::get<Reserved>(*time).first, ms * 1000);
}

struct Item {
  FreeFormKey key;
  RequestTable::Record record;
};

TEST(FreeFormQueue, KeepsItsOrderWhileKeysComeLateAndComeAgain) {
  FreeFormQueue<Item> queue;
  const auto key_of = [](std::uint64_t order) { return free_form_key(std::to_string(order % 700), 1); };
  std::uint64_t first = 0;
  for (std::uint64_t next = 0; next < 5000; next += 2) {
    const bool is_late = next % 300 == 0;
    for (const std::uint64_t order : {is_late ? next + 1 : next, is_late ? next : next + 1})
      ASSERT_TRUE(queue.insert({key_of(order), {.order = order}}));
    ASSERT_EQ(queue.find(key_of(next))->record.order, next);
    // Now and then all go.
    for (; queue.size() > (next % 1234 == 0 ? 0U : 600U); ++first) {
      ASSERT_EQ(queue.find(key_of(first)), &queue.front());
      queue.pop_front();
      ASSERT_EQ(queue.find(key_of(first)), nullptr);
    }
  }
}

TEST(FreeFormQueue, FindsKeysThatWereChosenToCollide) {
  FreeFormQueue<Item> queue;
  for (std::uint64_t order = 1; order <= 300; ++order) {
    ASSERT_TRUE(queue.insert({{order, 7}, {.order = order}}));
    EXPECT_FALSE(queue.insert({{order, 7}, {.order = order + 1}}));
    if (order > 100) queue.pop_front();
    for (std::uint64_t each = 1; each <= order + 1; ++each)
      ASSERT_EQ(queue.find({each, 7}) != nullptr, each <= order && each + 100 > order)
          << each << " at " << order;
  }
}

}  // namespace
}  // namespace pawl::machine
