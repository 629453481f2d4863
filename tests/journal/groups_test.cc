// Goal: groups share a journal and nothing else: each finds its own log again, and one that rests keeps no
// segment for long. Method: stories, with segments of three blocks; crash_test.cc has the power cuts.

#include <gtest/gtest.h>

#include "tests/journal/memory_files.h"

namespace pawl::journal {
namespace {

constexpr GroupId kIdle{5};

Record of(GroupId group, Record record) {
  record.group = group;
  return record;
}

class Groups : public testing::Test {
 protected:
  /// Returns how many writes it took.
  int write(std::initializer_list<Record> records) {
    for (const Record& record : records) journal_.add(record);
    int writes = 0;
    for (; const auto next = journal_.next_write(); ++writes) files_.write(*next);
    return writes;
  }

  /// Group 0 fills some segments, and compacts all that it writes.
  void be_busy() {
    write({hard(1, 1)});
    for (int i = 0; i < 20; ++i) {
      ++last_;
      write({entry(last_, 1, "busy"), base(last_, 1)});
    }
  }

  StoredLog log_of(GroupId group) const { return files_.recover().value().logs.at(group); }
  std::size_t live_segments() const { return files_.recover().value().live.size(); }

  MemoryFiles files_;
  Journal journal_{kSegmentBytes, {}};
  std::uint64_t last_ = 0;
};

TEST_F(Groups, ShareOneWrite) {
  write({hard(1, 1)});
  EXPECT_EQ(write({entry(1, 1, "ours"), of(kIdle, hard(3, 2)), of(kIdle, entry(1, 3, "theirs"))}), 1);
  write({truncate(1)});
  EXPECT_EQ(log_of(kFirstGroup), (StoredLog{.hard = {{1}, {1}}, .base = {}, .entries = {}}));
  EXPECT_EQ(log_of(kIdle), (StoredLog{.hard = {{3}, {2}}, .base = {}, .entries = {{{{3}, {1}}, "theirs"}}}));
}

TEST_F(Groups, OneWithoutEntriesKeepsNoSegment) {
  write({of(kIdle, hard(3, 2)), of(kIdle, reset(9, 3, "1, 2 and 3"))});
  const StoredLog rested = log_of(kIdle);
  be_busy();
  EXPECT_LE(live_segments(), 2U);
  EXPECT_EQ(log_of(kIdle), rested);
}

TEST_F(Groups, OneThatRestsIsCarriedForward) {
  write({of(kIdle, hard(3, 2)), of(kIdle, entry(1, 3, "applied")), of(kIdle, entry(2, 3, "not yet"))});
  be_busy();
  const std::size_t pinned = live_segments();
  ASSERT_GT(pinned, 8U);
  EXPECT_EQ(journal_.pinning(pinned), std::vector<GroupId>{});
  // Also a start knows who it is.
  journal_ = Journal(files_.recover().value(), kSegmentBytes);
  EXPECT_EQ(journal_.pinning(4), std::vector{kIdle});

  write({of(kIdle, base(1, 3))});
  const StoredLog rested = log_of(kIdle);
  ASSERT_TRUE(journal_.carry(kIdle, rested.entries));
  write({});
  for (int i = 0; i < 2; ++i) write({hard(1, 1)});
  EXPECT_LE(live_segments(), 3U);
  EXPECT_EQ(log_of(kIdle), rested);
}

TEST_F(Groups, NoneIsCarriedInPart) {
  const std::string large(5000, 'x');
  write({of(kIdle, hard(1, 1)), of(kIdle, entry(1, 1, large))});
  write({of(kIdle, entry(2, 1, large))});
  EXPECT_FALSE(journal_.carry(kIdle, log_of(kIdle).entries));
  EXPECT_EQ(write({}), 0);
}

TEST_F(Groups, MoreThanAHeadHoldsTakeTurns) {
  constexpr std::uint64_t kMany = 150;
  for (GroupId group{1}; group.value <= kMany; group = group.next()) write({of(group, hard(group.value, 1))});
  be_busy();
  EXPECT_LE(live_segments(), 4U);
  for (GroupId group{1}; group.value <= kMany; group = group.next())
    EXPECT_EQ(log_of(group).hard, (raft::HardState{{group.value}, {1}}));
}

TEST_F(Groups, DamageSaysHowFarEachIsSound) {
  write({hard(1, 1), entry(1, 1, ""), of(kIdle, hard(1, 1)), of(kIdle, entry(1, 1, "")), entry(2, 1, "")});
  write({of(kIdle, entry(2, 1, ""))});
  files_.files.at(SegmentId{1})[2 * kBlockBytes + 40] ^= 1;
  EXPECT_EQ(files_.recover().error().sound_to,
            (std::map<GroupId, LogIndex>{{kFirstGroup, {2}}, {kIdle, {1}}}));
}

}  // namespace
}  // namespace pawl::journal
