// A sequence's time to live must not outlast the sequence, however that ends.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/machine/commit/operations.h"
#include "core/machine/store/key_table.h"
#include "tests/machine/store_story.h"

namespace pawl::machine {
namespace {

using store::operation;

class SequenceExpiry : public testing::Test {
 protected:
  std::vector<Outcome> entry(const std::vector<Request>& requests) {
    std::vector<Outcome> outcomes;
    story.index = story.index.next();
    story.machine.apply(
        {.index = story.index, .now = story.now, .wall = story.wall, .rules = {.level = level}}, requests,
        outcomes);
    return outcomes;
  }
  Outcome run(Operation it) { return entry({{{}, std::move(it)}}).front(); }
  void create_with_ttl(const std::string& name) {
    ASSERT_TRUE(run(draw(name)));
    ASSERT_TRUE(
        run(operation({store::ExtendKeyRequest{.key = name, .ttl_ms = 60'000, .include_sequence = true}})));
  }
  std::uint64_t expiries() const { return story.machine.keys().space(store::kSequenceExpiries).key_count(); }

  store::StoreStory story;
  FeatureLevel level = kSupportedLevel;
};

TEST_F(SequenceExpiry, EndsWithItsSequence) {
  const SequenceDelete remove{"s"};
  const std::vector<Operation> endings{
      remove, operation({store::DeleteKeyRequest{.key = "s", .include_sequence = true}}),
      Transaction{{}, {remove}}, Transaction{{}, {remove, draw("s")}},
      Transaction{{}, {remove, operation({store::SetKeyRequest{.key = "s"}})}}};
  for (std::size_t at = 0; at < endings.size(); ++at) {
    story = {};
    create_with_ttl("s");
    EXPECT_TRUE(run(endings[at])) << at;
    EXPECT_EQ(expiries(), 0U) << at;
    EXPECT_FALSE(story.machine.next_expiry()) << at;
    EXPECT_TRUE(story.restart()) << at;
  }
}

/// `pawl resume` alters a sequence, which must not make a counter of a rate limiter permanent.
TEST_F(SequenceExpiry, SurvivesAnAlterationFromLevelFourOn) {
  const SequenceAlter alter{.name = "s", .restart = 7, .rewind = true};
  const std::vector<Operation> alterations{alter, SequenceAlter{.name = "s", .increment = 2},
                                           Transaction{{}, {alter, draw("s"), alter}},
                                           Transaction{{}, {alter, SequenceReserve{"missing"}}}};
  for (const FeatureLevel it : {legacy::kIsolationLevel, legacy::kCleanupLevel, kSupportedLevel}) {
    for (const Operation& alteration : alterations) {
      story = {};
      level = it;
      create_with_ttl("s");
      const bool is_altered = run(alteration).has_value();
      ASSERT_TRUE(story.restart());
      story.now = story.now + seconds(59);
      EXPECT_TRUE(run(SequenceReserve{"s"}));
      story.now = story.now + seconds(2);
      EXPECT_EQ(run(SequenceReserve{"s"}).has_value(), is_altered && level == legacy::kIsolationLevel);
      EXPECT_EQ(expiries(), 0U);
    }
  }
}

TEST_F(SequenceExpiry, ADeletionReturnsTheQuota) {
  create_with_ttl("first");
  ASSERT_TRUE(run(SequenceDelete{"first"}));
  const std::uint64_t empty = story.machine.sequence_bytes();
  create_with_ttl("second");
  ASSERT_TRUE(run(SequenceDelete{"second"}));
  EXPECT_EQ(story.machine.sequence_bytes(), empty);
}

TEST_F(SequenceExpiry, SurvivesARollbackAndEndsWithACommitAcrossGroups) {
  create_with_ttl("s");
  EXPECT_FALSE(run(Transaction{{}, {SequenceDelete{"s"}, SequenceReserve{"missing"}}}));
  const Outcome voted =
      entry(
          {commit::request({}, {commit::Prepare{.node = 1, .part = Transaction{{}, {SequenceDelete{"s"}}}}})})
          .front();
  EXPECT_EQ(expiries(), 1U);
  const commit::Vote& vote = *commit::reply_as<commit::Vote>(voted.value());
  entry({commit::request({}, {commit::Finish{.number = vote.number, .timestamp = vote.timestamp}})});
  EXPECT_EQ(expiries(), 0U);
}

TEST_F(SequenceExpiry, LevelThreeKeepsTheRowsAndALaterLevelErasesThemOverSeveralEntries) {
  level = legacy::kIsolationLevel;
  create_with_ttl("kept");
  for (int i = 0; i < 1500; ++i) {
    create_with_ttl("s" + std::to_string(i));
    ASSERT_TRUE(run(SequenceDelete{"s" + std::to_string(i)}));
  }
  // This row is in use again, and that name has a new sequence without a time to live.
  create_with_ttl("s0");
  ASSERT_TRUE(run(draw("s1")));
  EXPECT_EQ(expiries(), 1501U);

  const store::StoreStory running = story;
  std::vector<Digest> digests;
  for (const bool restarts : {false, true}) {
    story = running;
    if (restarts) {
      ASSERT_TRUE(story.restart());
    }
    level = kSupportedLevel;
    entry({});
    digests.push_back(story.machine.digest());
    EXPECT_EQ(expiries(), 1501U - 1024);
    EXPECT_EQ(story.machine.next_expiry(), ClusterTime{});
    entry({});
    EXPECT_EQ(expiries(), 2U);
    EXPECT_GT(story.machine.next_expiry(), story.now);
  }
  EXPECT_EQ(digests.front(), digests.back());
}

TEST_F(SequenceExpiry, ASnapshotFindsTheStaleRowsInAnyOrder) {
  level = legacy::kIsolationLevel;
  create_with_ttl("kept");
  create_with_ttl("gone");
  ASSERT_TRUE(run(SequenceDelete{"gone"}));
  const MachineHead head = story.machine.head();
  const std::vector<Row> rows = story.machine.rows();
  for (const bool are_sequences_first : {true, false}) {
    story.machine = StateMachine();
    ASSERT_TRUE(story.machine.restore(head));
    for (const bool takes_sequences : {are_sequences_first, !are_sequences_first}) {
      for (const Row& row : rows) {
        if (std::holds_alternative<MachineHead>(row) ||
            std::holds_alternative<Sequence>(row) != takes_sequences)
          continue;
        ASSERT_TRUE(story.machine.restore(row));
      }
    }
    level = kSupportedLevel;
    entry({});
    EXPECT_EQ(expiries(), 1U);
    EXPECT_NE(story.machine.keys().find(store::kSequenceExpiries, "kept"), nullptr);
  }
}

}  // namespace
}  // namespace pawl::machine
