// Compares choose the branch of a transaction, and that branch is done whole or not at all. Transactions
// without either keep the fingerprints and digests that they have on disks.
#include <gtest/gtest.h>

#include "core/machine/quota.h"
#include "core/machine/roots.h"
#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

using Steps = std::vector<Step>;

Condition value_is(const std::string& name, Relation relation, std::int64_t number) {
  return SequenceCompare{name, Compared::Value, relation, number};
}

/// The relations that hold.
std::string relations(Story& story, const std::string& name, Compared what, std::int64_t number) {
  std::string holding;
  std::uint8_t relation = 0;
  for (const char* sign : {"= ", "!= ", "< ", "<= ", "> ", ">= "}) {
    const SequenceCompare compare{name, what, static_cast<Relation>(relation++), number};
    if (story.ask(Transaction{{compare}, {SequenceGet{name}}})) holding += sign;
  }
  return holding;
}

TEST(Branches, EachNumberIsComparedByEachRelation) {
  Story story;
  story.create("a", {.initial = -10});
  EXPECT_EQ(relations(story, "a", Compared::Value, -10), "= <= >= ") << "nothing is handed out yet";
  story.reserve("a", 3);
  story.reserve("a", 2);
  EXPECT_EQ(relations(story, "a", Compared::Value, -5), "= <= >= ");
  EXPECT_EQ(relations(story, "a", Compared::Value, INT64_MAX), "!= < <= ");
  EXPECT_EQ(relations(story, "a", Compared::Value, -6), "!= > >= ");
  EXPECT_EQ(relations(story, "a", Compared::Revision, 3), "= <= >= ");
  EXPECT_EQ(relations(story, "a", Compared::Revision, -1), "!= > >= ");
  EXPECT_EQ(relations(story, "a", Compared::Incarnation, 1), "= <= >= ");
}

TEST(Branches, WhatIsNotThereHasNoValue) {
  Story story;
  for (const std::int64_t number : {-1, 0, 1}) EXPECT_EQ(relations(story, "a", Compared::Value, number), "");
  EXPECT_EQ(relations(story, "a", Compared::Revision, 0), "= <= >= ");
  EXPECT_EQ(relations(story, "a", Compared::Incarnation, 0), "= <= >= ");
}

TEST(Branches, OneConditionThatFailsChoosesElse) {
  Story story;
  story.create("a");
  Transaction seats{{value_is("a", Relation::GreaterOrEqual, 0), value_is("a", Relation::Less, 2)},
                    {draw("a")},
                    Steps{SequenceGet{"a"}, draw("waiting")}};
  EXPECT_EQ(text(story.ask(seats)), "r1 1..1");
  EXPECT_EQ(text(story.ask(seats)), "r2 2..2");
  EXPECT_EQ(text(story.ask(seats)), "else r2 current 2, r0 1..1");
  seats.else_steps = Steps{};
  EXPECT_EQ(text(story.ask(seats)), "else ");
  seats.else_steps.reset();
  EXPECT_EQ(text(story.ask(seats)), "conflict");
  EXPECT_EQ(text(story.ask(Transaction{{SequenceStands{"a", 1, 1}}, {}, Steps{draw("a")}})), "else r3 3..3");
}

TEST(Branches, ARefusedStepTakesBackItsBranchAndRunsNoOther) {
  Story story;
  story.next("shows the calendar");
  const Digest before = story.machine.digest();
  const Steps refused{draw("a"), SequenceReserve{"nobody"}};
  EXPECT_EQ(text(story.ask(Transaction{{}, refused, Steps{draw("b")}})), "not-found");
  const Outcome outcome = story.ask(Transaction{{value_is("a", Relation::Equal, 1)}, {draw("b")}, refused});
  ASSERT_EQ(text(outcome), "not-found");
  EXPECT_TRUE(outcome.error().detail.starts_with("else step 2 of 2 (nobody): ")) << outcome.error().detail;
  EXPECT_EQ(story.machine.digest(), before);
}

TEST(Branches, ARepetitionIsToldTheBranchThatRan) {
  Story story;
  const Transaction once{{value_is("a", Relation::Equal, 1)}, {draw("b")}, Steps{draw("a")}};
  EXPECT_EQ(text(story.ask(once, "k")), "else r0 1..1");
  EXPECT_EQ(text(story.ask(once, "k")), "else r0 1..1");
  EXPECT_EQ(story.get("b"), "not-found");
}

TEST(Branches, EveryPartIsInTheFingerprint) {
  const Condition one = value_is("a", Relation::Equal, 1);
  const std::vector<Transaction> all{
      {{one}, {draw("a")}},
      {{one}, {draw("a")}, Steps{}},
      {{one}, {}, Steps{draw("a")}},
      {{one}, {draw("a")}, Steps{draw("a")}},
      {{one}, {draw("a")}, Steps{draw("b")}},
      {{one}, {draw("a"), draw("a")}, Steps{}},
      {{value_is("b", Relation::Equal, 1)}, {draw("a")}},
      {{value_is("a", Relation::Less, 1)}, {draw("a")}},
      {{value_is("a", Relation::Equal, 2)}, {draw("a")}},
      {{SequenceCompare{"a", Compared::Revision, Relation::Equal, 1}}, {draw("a")}},
      {{}, {draw("a")}},
      {{}, {draw("a")}, Steps{}}};
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j)
      EXPECT_NE(fingerprint(Request{{}, all[i]}), fingerprint(Request{{}, all[j]})) << i << " " << j;
  }
}

TEST(Branches, TheDigestKnowsWhichOneWasAnswered) {
  RememberedRequest then;
  then.answer = Transacted{{}, Branch::Then};
  RememberedRequest otherwise = then;
  otherwise.answer = Transacted{{}, Branch::Else};
  EXPECT_NE(digest_of(then), digest_of(otherwise));
}

// The numbers are those of the version before compares.
TEST(Branches, PlainTransactionsAreWhatTheyWere) {
  Story story;
  const Transaction old{{SequenceStands{"a", 0, 7}}, {draw("a"), SequenceGet{"b"}}};
  EXPECT_EQ(text(story.ask(old, "k")), "r0 1..1, missing");
  EXPECT_EQ(text(story.ask(old, "again")), "conflict");
  EXPECT_EQ(fingerprint(Request{{}, old}), 0xe08f31079d509477U);
  EXPECT_EQ(size_bytes(Request{{}, old}), 131U);
}

TEST(Branches, AllNamesCountForRootsAndRoom) {
  const auto of = [](const std::string& compared, const std::string& otherwise) {
    return Request{
        {}, Transaction{{value_is(compared, Relation::Equal, 1)}, {}, Steps{draw("r/a"), draw(otherwise)}}};
  };
  const Request common = of("r/b", "r/c");
  EXPECT_EQ(counted_name(common.operation), "r/a");
  EXPECT_EQ(common_root(common), "r");
  EXPECT_FALSE(common_root(of("other", "r/c")).has_value());
  EXPECT_FALSE(common_root(of("r/b", "other")).has_value());
  EXPECT_FALSE(Story().machine.has_room_for(common, {.sequence_bytes = 0, .lock_bytes = 0}));
}

TEST(Branches, HaveLimits) {
  const auto is_valid = [](Key key, std::size_t then, std::size_t otherwise, std::size_t name_bytes) {
    const Step step = draw(std::string(name_bytes, 'n'));
    return validate(Request{std::move(key), Transaction{{}, Steps(then, step), Steps(otherwise, step)}},
                    RequestLimits{})
        .has_value();
  };
  EXPECT_FALSE(is_valid({}, 0, 0, 1));
  EXPECT_FALSE(is_valid({}, 0, 1, 0));
  EXPECT_TRUE(is_valid("k", 10'000, 10'000, 1)) << "a key changes nothing about that";
  // Both branches are sent.
  const std::size_t sent = (kTransactionBytesMax - 32) / (32 + 1000);
  EXPECT_TRUE(is_valid({}, 1, sent - 1, 1000));
  EXPECT_FALSE(is_valid({}, 1, sent, 1000));
  // One is answered.
  const std::size_t answered = (kTransactionBytesMax - 32) / 80;
  EXPECT_TRUE(is_valid({}, answered, answered, 1));
  EXPECT_FALSE(is_valid({}, answered + 1, 0, 1));
  EXPECT_FALSE(is_valid({}, 0, answered + 1, 1));
  EXPECT_TRUE(validate(Request{{}, Transaction{{}, Steps(answered + 1, draw("n"))}}).has_value())
      << "logs hold such ones";
  EXPECT_FALSE(
      validate(Request{{}, Transaction{{value_is("", Relation::Equal, 0)}, {draw("a")}}}).has_value());
}

}  // namespace
}  // namespace pawl::machine
