// From kSequenceGuardLevel on, a sequence issues a value again only on request.
#include <gtest/gtest.h>

#include <vector>

#include "tests/machine/story.h"

namespace pawl::machine {
namespace {

TEST(SequenceGuard, OnlyARewindOrAnEarlierLevelRepeatsValues) {
  const std::vector<SequenceAlter> alterations{
      {.name = "s", .restart = 5}, {.name = "s", .increment = -1}, {.name = "s", .max = 9, .cycle = true}};
  for (const FeatureLevel level : {kSequenceGuardLevel - 1, kSequenceGuardLevel}) {
    for (SequenceAlter alter : alterations) {
      for (const bool rewind : {false, true}) {
        Story story;
        story.rules.level = level;
        story.create("s");
        story.reserve("s", 5);
        alter.rewind = rewind;
        EXPECT_EQ(story.ask(alter).has_value(), rewind || level < kSequenceGuardLevel);
      }
    }
  }
}

TEST(SequenceGuard, TheLastValueOutlastsAnAlterationAndARestart) {
  Story story;
  story.create("s", {.increment = -1});
  story.reserve("s", 5);
  ASSERT_TRUE(story.ask(SequenceAlter{.name = "s", .restart = -100}));
  StoredState stored;
  for (Row& row : story.machine.rows()) stored.add(std::move(row));
  story.machine = StateMachine(std::move(stored));
  EXPECT_EQ(text(story.ask(SequenceAlter{.name = "s", .restart = -5})), "exhausted");
  ASSERT_TRUE(story.ask(SequenceAlter{.name = "s", .restart = -6}));
  EXPECT_EQ(story.next("s"), "r1 -6..-6");
}

}  // namespace
}  // namespace pawl::machine
