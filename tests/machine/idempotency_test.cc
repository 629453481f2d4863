// A key makes a request safe to repeat: the identical answer, or an error that says nothing was done; never a
// second effect. Also after the record is forgotten, as far as the key tells its age.
#include <gtest/gtest.h>

#include "core/machine/requests/request_key.h"
#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

constexpr Retention kThree{
    .time = seconds(100), .timed_max = 3, .free_form_max = 3, .key_ahead_max = seconds(10)};

std::int64_t wall_ms(const Story& story) { return story.wall.ns / 1'000'000; }

TEST(Idempotency, ARepetitionGetsTheIdenticalAnswer) {
  Story story;
  story.create("s");
  const Outcome first = story.ask(SequenceReserve{"s", 5}, "k");
  story.next("s");
  const Digest before = story.machine.digest();
  EXPECT_EQ(story.ask(SequenceReserve{"s", 5}, "k"), first);
  EXPECT_EQ(text(first), "r1 1..5");
  EXPECT_EQ(story.machine.digest(), before);
  EXPECT_EQ(story.next("s"), "r3 7..7");
}

TEST(Idempotency, ARepetitionInTheSameEntryToo) {
  StateMachine machine;
  const std::vector<Request> requests(3, Request{"k", SequenceReserve{"s", 2, OnMissing::Create}});
  std::vector<Outcome> outcomes;
  machine.apply({}, requests, outcomes);
  ASSERT_EQ(outcomes.size(), 3U);
  EXPECT_EQ(text(outcomes[0]), "r0 1..2");
  EXPECT_EQ(outcomes[1], outcomes[0]);
  EXPECT_EQ(outcomes[2], outcomes[0]);
}

TEST(Idempotency, CreateAndDeleteAreRepeatedAsTheyWere) {
  Story story;
  EXPECT_EQ(story.create("s", {}, "c"), "created r0 current 0");
  EXPECT_EQ(story.next("s"), "r1 1..1");
  EXPECT_EQ(story.create("s", {}, "c"), "created r0 current 0");
  EXPECT_EQ(story.remove("s", "d"), "deleted");
  EXPECT_EQ(story.create("s", {}, "c2"), "created r0 current 0");
  EXPECT_EQ(story.remove("s", "d"), "deleted");
  EXPECT_EQ(story.get("s"), "r0 current 0");
}

TEST(Idempotency, DeletingKeepsWhatWasAnswered) {
  Story story;
  story.create("s");
  EXPECT_EQ(story.next("s", "k"), "r1 1..1");
  story.remove("s");
  story.create("s", {.initial = 100});
  EXPECT_EQ(story.next("s", "k"), "r1 1..1");
  EXPECT_EQ(story.next("s"), "r1 101..101");
}

TEST(Idempotency, AReplayIsMarkedOnceItsIncarnationHasEnded) {
  const SequenceCreate create{"r/s", {}};
  const SequenceDelete remove{"r/s"};
  const std::vector<std::pair<std::vector<Operation>, bool>> changes{
      {{}, false},
      {{create, draw("r/s"), SequenceDelete{"r/other"}}, false},
      {{remove}, true},
      {{remove, create}, true},
      {{SequenceAlter{.name = "r/s", .restart = 1, .rewind = true}}, true},
  };
  const std::vector<Operation> requests{
      draw("r/s"),
      SequenceReserve{"r/s", 5},
      Transaction{{}, {draw("r/kept"), draw("r/s")}},
      Transaction{
          {SequenceStands{"r/s", 0, 0}}, {draw("r/s")}, std::vector<Step>{draw("r/kept"), draw("r/s")}},
  };
  for (const auto& [operations, is_marked] : changes) {
    for (const Operation& request : requests) {
      for (const bool has_time : {false, true}) {
        Story story;
        story.create("r/s");
        const std::string key = has_time ? key_of_time(wall_ms(story)) : "k";
        Answer expected = story.ask(request, key).value();
        for (const Operation& operation : operations) story.ask(operation);
        auto* done = std::get_if<Transacted>(&expected);
        Reserved& numbers =
            done != nullptr ? std::get<Reserved>(done->answers.back()) : std::get<Reserved>(expected);
        EXPECT_FALSE(numbers.incarnation_ended);
        numbers.incarnation_ended = is_marked;
        const std::vector<Row> before = story.machine.rows();
        EXPECT_EQ(story.ask(request, key), Outcome(expected));
        EXPECT_EQ(story.machine.rows(), before);
      }
    }
  }
}

TEST(Idempotency, RefusalsOfTheMachineAreRepeatedToo) {
  Story story;
  EXPECT_EQ(story.next("s", "too-early"), "not-found");
  story.create("s", {.max = 1});
  EXPECT_EQ(story.next("s", "too-early"), "not-found");
  EXPECT_EQ(story.reserve("s", 2, "too-many"), "exhausted");
  EXPECT_EQ(story.next("s"), "r1 1..1");
  story.remove("s");
  story.create("s");
  EXPECT_EQ(story.reserve("s", 2, "too-many"), "exhausted");
  EXPECT_EQ(story.create("s", {.initial = 7}, "other"), "already-exists");
  story.remove("s");
  EXPECT_EQ(story.create("s", {.initial = 7}, "other"), "already-exists");
}

TEST(Idempotency, AKeyBelongsToItsSequence) {
  Story story;
  story.create("a");
  story.create("b", {.initial = 10});
  EXPECT_EQ(story.next("a", "k"), "r1 1..1");
  EXPECT_EQ(story.next("b", "k"), "r1 11..11");
  EXPECT_EQ(story.next("a", "k"), "r1 1..1");
}

TEST(Idempotency, AnotherRequestUnderTheKeyIsAnError) {
  Story story;
  story.create("s");
  EXPECT_EQ(story.reserve("s", 2, "k"), "r1 1..2");
  EXPECT_EQ(story.reserve("s", 3, "k"), "key-reused");
  EXPECT_EQ(story.next("s", "k"), "key-reused");
  EXPECT_EQ(story.remove("s", "k"), "key-reused");
  EXPECT_EQ(story.create("s", {}, "k"), "key-reused");
  EXPECT_EQ(text(story.ask(SequenceReserve{"s", 2, OnMissing::Create}, "k")), "key-reused");
  EXPECT_EQ(story.reserve("s", 2, "k"), "r1 1..2");
}

TEST(Idempotency, ATimedKeyIsExpiredOnceItIsForgotten) {
  Story story(kThree);
  story.create("s");
  const std::string key = key_of_time(wall_ms(story));
  EXPECT_EQ(story.next("s", key), "r1 1..1");
  story.pass(seconds(100));
  EXPECT_EQ(story.next("s", key), "r1 1..1") << "at the end of its time it is remembered still";
  story.pass(nanoseconds(1));
  EXPECT_EQ(story.next("s", key), "key-expired");
  EXPECT_EQ(story.get("s"), "r1 current 1");
  EXPECT_EQ(story.machine.remembered_count(), 0U);
}

TEST(Idempotency, ATimedKeyAsOldAsAForgottenOneIsExpiredEvenIfItNeverCame) {
  Story story(kThree);
  story.create("s");
  const std::int64_t ms = wall_ms(story);
  story.next("s", key_of_time(ms));
  story.pass(seconds(101));
  EXPECT_EQ(story.next("s", key_of_time(ms, 1)), "key-expired");
  EXPECT_EQ(story.next("s", key_of_time(ms - 1)), "key-expired");
  EXPECT_EQ(story.next("s", key_of_time(ms + 1)), "r2 2..2");
}

TEST(Idempotency, TimedKeysMakeRoomForEachOther) {
  Story story(kThree);
  story.create("s");
  const std::int64_t ms = wall_ms(story);
  for (int i = 1; i <= 4; ++i) story.next("s", key_of_time(ms + i));
  EXPECT_EQ(story.machine.remembered_count(), 3U);
  EXPECT_EQ(story.next("s", key_of_time(ms + 1)), "key-expired");
  EXPECT_EQ(story.next("s", key_of_time(ms + 2)), "r2 2..2");
  EXPECT_EQ(story.next("s", key_of_time(ms + 4)), "r4 4..4");
}

TEST(Idempotency, AnExpiredKeyStaysExpiredWhateverIsForgottenAfterIt) {
  Story story(kThree);
  story.create("s");
  const std::int64_t ms = wall_ms(story);
  for (const std::int64_t at : {5, 9, 2, 10, 11, 12}) story.next("s", key_of_time(ms + at));
  EXPECT_EQ(story.machine.head().roots_expired.at(0).to, time_of(request_key("s", key_of_time(ms + 9))));
  EXPECT_EQ(story.next("s", key_of_time(ms + 9)), "key-expired");
  EXPECT_EQ(story.next("s", key_of_time(ms + 5)), "key-expired");
}

TEST(Idempotency, AFreeFormKeyKeepsItsPlaceForItsTime) {
  Story story(kThree);
  story.create("s");
  for (const char* key : {"a", "b", "c"}) story.next("s", key);
  EXPECT_EQ(story.next("s", "d"), "keys-full");
  EXPECT_EQ(story.get("s"), "r3 current 3") << "what was refused did not happen";
  EXPECT_EQ(story.next("s", "a"), "r1 1..1") << "what is remembered needs no room";
  EXPECT_EQ(story.next("s"), "r4 4..4") << "without a key nothing needs to be remembered";

  story.pass(seconds(100));
  EXPECT_EQ(story.next("s", "d"), "keys-full");
  story.pass(nanoseconds(1));
  EXPECT_EQ(story.next("s", "d"), "r5 5..5") << "the refusal was not remembered";
  EXPECT_EQ(story.next("s", "a"), "r6 6..6") << "after its time a free-form key counts as new";
}

TEST(Idempotency, EachKindOfKeyHasRoomOfItsOwn) {
  Story story(kThree);
  story.create("s");
  for (const char* key : {"a", "b", "c"}) story.next("s", key);
  EXPECT_EQ(story.next("s", "d"), "keys-full");
  const std::int64_t ms = wall_ms(story);
  for (int i = 1; i <= 9; ++i) EXPECT_NE(story.next("s", key_of_time(ms + i)), "keys-full") << i;
  EXPECT_EQ(story.next("s", "a"), "r1 1..1") << "nor do timed keys push free-form ones out";
}

TEST(Idempotency, AClientWhoseClockIsAheadExpiresNobodyElse) {
  Story story(kThree);
  story.create("s");
  const std::int64_t ms = wall_ms(story);
  EXPECT_EQ(story.next("s", key_of_time(ms + 9'000)), "r1 1..1");
  for (int i = 1; i <= 9; ++i) {
    EXPECT_EQ(story.next("s", key_of_time(ms + i)),
              "r" + std::to_string(i + 1) + " " + std::to_string(i + 1) + ".." + std::to_string(i + 1));
  }
  EXPECT_EQ(story.next("s", key_of_time(ms + 9)), "r10 10..10");
  EXPECT_EQ(story.next("s", key_of_time(ms + 9'000)), "r1 1..1") << "its own key is the last to go";
}

TEST(Idempotency, OfOneMillisecondTheSmallerKeyMakesRoom) {
  Story story(kThree);
  story.create("s");
  const std::int64_t ms = wall_ms(story);
  for (const int number : {4, 1, 3, 2}) story.next("s", key_of_time(ms, number));
  EXPECT_EQ(story.next("s", key_of_time(ms, 1)), "key-expired");
  EXPECT_EQ(story.next("s", key_of_time(ms, 4)), "r1 1..1");
  EXPECT_EQ(story.next("s", key_of_time(ms, 5)), "key-expired") << "it might have been forgotten";
}

TEST(Idempotency, AKeyFromTheFutureIsRefusedSoThatItExpiresNobody) {
  Story story(kThree);
  story.create("s");
  const std::int64_t ms = wall_ms(story);
  EXPECT_EQ(story.next("s", key_of_time(ms + 10'000)), "r1 1..1") << "just not too far ahead";
  EXPECT_EQ(story.next("s", key_of_time(ms + 10'001)), "key-from-future");
  EXPECT_EQ(story.next("s", "ffffffff-ffff-7000-8000-000000000000"), "key-from-future");
  EXPECT_EQ(story.get("s"), "r1 current 1");

  story.wall = story.wall + milliseconds(1);
  EXPECT_EQ(story.next("s", key_of_time(ms + 10'001)), "r2 2..2") << "the refusal was not remembered";
  story.wall = story.wall - seconds(1'000);
  EXPECT_EQ(story.next("s", key_of_time(ms + 10'001)), "r2 2..2") << "what is remembered has no age to judge";
}

TEST(Idempotency, ClocksAtTheirLimitsDoNotWrap) {
  Story story(
      {.time = seconds(100), .timed_max = 3, .free_form_max = 3, .key_ahead_max = Duration{INT64_MAX}});
  story.create("s");
  EXPECT_EQ(story.next("s", "ffffffff-ffff-7000-8000-000000000000"), "r1 1..1");
  story.wall = WallTime{INT64_MAX};
  EXPECT_EQ(story.next("s", "ffffffff-ffff-7000-8000-000000000001"), "r2 2..2");
  story.wall = WallTime{INT64_MIN};
  story.edition = legacy::Edition::Second;  // whose calendar may go back
  EXPECT_EQ(story.next("s", "00000000-0000-7000-8000-000000000000"), "key-from-future");
}

TEST(Idempotency, WhatIsDueIsForgottenABitAtATime) {
  Story story({.time = seconds(100), .timed_max = 1'000, .free_form_max = 1'000});
  story.create("s");
  for (int i = 0; i < 100; ++i) story.next("s", "k" + std::to_string(i));
  story.pass(seconds(200));
  story.next("s");
  EXPECT_EQ(story.machine.remembered_count(), 100U - 18U) << "one entry never pays for a whole day";
  EXPECT_EQ(story.next("s", "k99"), "r100 100..100") << "staying longer does no harm";
  for (int i = 0; i < 5; ++i) story.next("s");
  EXPECT_EQ(story.machine.remembered_count(), 0U);
}

TEST(Idempotency, WhoFillsTheRoomHurtsOnlyItself) {
  Story story(Retention{.time = seconds(60), .timed_max = 12, .free_form_max = 12});
  for (const char* name : {"greedy", "a", "b"}) story.create(name);
  for (int i = 0; i < 12; ++i) EXPECT_TRUE(story.next("greedy", "g" + std::to_string(i)).starts_with("r"));
  EXPECT_EQ(story.next("greedy", "more"), "keys-full");
  for (int i = 0; i < 6; ++i) EXPECT_TRUE(story.next("a", "a" + std::to_string(i)).starts_with("r")) << i;
  EXPECT_EQ(story.next("a", "more"), "keys-full") << "half of the room is its share";
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(story.next("b", "b" + std::to_string(i)).starts_with("r")) << i;
  EXPECT_EQ(story.next("b", "more"), "keys-full") << "a third";
  EXPECT_EQ(story.next("a", "a0"), "r1 1..1") << "nobody's keys are forgotten for it";
  EXPECT_EQ(story.next("greedy", "g0"), "r1 1..1");
  story.pass(seconds(61));
  EXPECT_TRUE(story.next("greedy", "more").starts_with("r"));
}

TEST(Idempotency, NamesOfOneRootShareItsRoom) {
  Story story(Retention{.time = seconds(60), .timed_max = 12, .free_form_max = 12});
  for (int i = 0; i < 14; ++i) story.create("invoices/" + std::to_string(i));
  story.create("payments");
  for (int i = 0; i < 12; ++i)
    EXPECT_TRUE(story.next("invoices/" + std::to_string(i), "key" + std::to_string(i)).starts_with("r")) << i;
  EXPECT_EQ(story.next("invoices/13", "key"), "keys-full") << "another name is no other customer";
  for (int i = 0; i < 6; ++i) EXPECT_TRUE(story.next("payments", "p" + std::to_string(i)).starts_with("r"));
}

TEST(Idempotency, WhoFloodsTheClusterForgetsItsOwnKeys) {
  Story story(Retention{.time = seconds(3600), .timed_max = 100, .free_form_max = 100});
  for (const char* name : {"flood/a", "flood/b", "payments"}) story.create(name);
  const std::int64_t ms = story.wall.ns / 1'000'000;
  for (int i = 0; i < 5; ++i) story.next("payments", key_of_time(ms, i));
  for (int i = 1; i <= 2000; ++i) story.next(i % 2 == 0 ? "flood/a" : "flood/b", key_of_time(ms + i));
  EXPECT_EQ(story.next("payments", key_of_time(ms, 0)), "r1 1..1") << "the first answer, however late";
  EXPECT_EQ(story.next("flood/b", key_of_time(ms + 1)), "key-expired");
  EXPECT_EQ(story.machine.answered().timed_count(), 100U);
  story.pass(seconds(3601));
  for (int i = 0; i < 10; ++i) story.next("payments");
  EXPECT_EQ(story.machine.answered().timed_count(), 0U) << "nothing is kept for longer than its time";
}

TEST(Idempotency, AnswersTakeRoomByTheirSize) {
  Story story(Retention{.time = seconds(3600), .timed_max = 100, .free_form_max = 100});
  const std::int64_t ms = story.wall.ns / 1'000'000;
  Transaction many{.conditions = {}, .steps = {}};
  for (int i = 0; i < 9; ++i) many.steps.emplace_back(SequenceReserve{"orders", 1, OnMissing::Create});
  for (int i = 0; i < 50; ++i) story.ask(many, key_of_time(ms + i));
  EXPECT_EQ(story.machine.answered().timed_count(), 5U) << "each takes as much as twenty numbers";
  for (int i = 50; i < 200; ++i) story.next("orders", key_of_time(ms + i));
  EXPECT_EQ(story.machine.answered().timed_count(), 100U);
}

TEST(Idempotency, EntriesOfEarlierVersionsAreAppliedAsTheyWere) {
  Story story(Retention{.time = seconds(3600), .timed_max = 10, .free_form_max = 10});
  story.edition = legacy::Edition::First;
  story.create("payments");
  story.create("flood");
  const std::int64_t ms = story.wall.ns / 1'000'000;
  story.next("payments", key_of_time(ms));
  for (int i = 1; i <= 10; ++i) story.next("flood", key_of_time(ms + i));
  EXPECT_EQ(story.next("payments", key_of_time(ms)), "key-expired");
  EXPECT_EQ(story.next("flood", key_of_time(ms + 9)), "r7 9..9");
  story.edition = legacy::Edition::Current;
  EXPECT_EQ(story.next("flood", key_of_time(ms + 9)), "r7 9..9") << "what they remembered is still known";
}

}  // namespace
}  // namespace pawl::machine
