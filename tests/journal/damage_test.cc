// Goal: whatever a disk does to acknowledged bytes is called damage, and what a power cut leaves is not.
// Method: a small log over several segments, used more than once; by program every flipped bit, every shorter
// file, every subset of the sectors of the last write, every batch that went missing.

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/journal/memory_files.h"

namespace pawl::journal {
namespace {

/// A disk with a history, and every write that was made.
struct Story {
  struct Made {
    SegmentId segment;
    std::uint64_t offset = 0;
    std::string bytes;
    /// What lay there before.
    std::string before;
  };
  MemoryFiles files;
  Journal journal{kSegmentBytes, {}};
  std::vector<Made> made;

  void write() {
    while (const auto write = journal.next_write()) {
      if (write->makes_segment) {
        files.make(write->segment);
        continue;
      }
      made.push_back({write->segment, write->offset, std::string(write->bytes),
                      files.files.at(write->segment).substr(write->offset, write->bytes.size())});
      files.files.at(write->segment).replace(write->offset, write->bytes.size(), write->bytes);
    }
  }
};

/// Entries of which some were truncated and some compacted; segments were used again.
Story story() {
  Story story;
  story.journal.add(hard(1, 1));
  story.write();
  for (std::uint64_t index = 1; index <= 8; ++index) {
    story.journal.add(entry(index, 1, "entry " + std::to_string(index)));
    if (index == 7) story.journal.add(base(5, 1));
    story.write();
  }
  story.journal.add(hard(3, 2));
  story.journal.add(truncate(8));
  story.journal.add(entry(8, 3, std::string(5000, 'x')));
  story.write();
  return story;
}

TEST(Damage, IsToldAtEveryBit) {
  Story story_told = story();
  MemoryFiles& files = story_told.files;
  const auto sound = files.recover();
  ASSERT_TRUE(sound.has_value()) << sound.error().what;
  ASSERT_LT(sound->live.size(), files.files.size()) << "some segment is no longer needed";
  std::uint64_t damaged = 0;
  std::uint64_t harmless = 0;
  for (auto& [id, file] : files.files) {
    // What still counts of this segment: from its beginning to the end of its newest batch.
    const auto live = std::ranges::find(sound->live, id, &LiveSegment::id);
    std::uint64_t counts_to = 0;
    for (const Story::Made& it : story_told.made)
      if (it.segment == id) counts_to = it.offset + it.bytes.size();
    if (live == sound->live.end()) counts_to = 0;
    // Where the next batch would begin a damaged sector may hide one.
    if (id == sound->live.back().id && counts_to < file.size()) counts_to += kSectorBytes;
    for (std::uint64_t bit = 0; bit < file.size() * 8; ++bit) {
      const auto mask = static_cast<char>(1U << (bit % 8));
      file[bit / 8] = static_cast<char>(file[bit / 8] ^ mask);
      const auto found = files.recover();
      if (bit / 8 < counts_to) {
        ASSERT_FALSE(found.has_value()) << "segment " << id.value << ", byte " << bit / 8;
        ++damaged;
      } else {
        ASSERT_TRUE(found.has_value())
            << "segment " << id.value << ", byte " << bit / 8 << ": " << found.error().what;
        ASSERT_EQ(found->logs, sound->logs);
        ++harmless;
      }
      file[bit / 8] = static_cast<char>(file[bit / 8] ^ mask);
    }
  }
  EXPECT_GT(damaged, 100'000U);
  EXPECT_GT(harmless, 50'000U);
}

TEST(Damage, IsToldOfEveryShorterFile) {
  Story told = story();
  const auto sound = told.files.recover();
  ASSERT_TRUE(sound.has_value());
  for (auto& [id, file] : told.files.files) {
    const bool is_live = std::ranges::find(sound->live, id, &LiveSegment::id) != sound->live.end();
    const std::string whole = file;
    // Each file was given its size, durably, before it was used.
    for (std::size_t bytes = 0; bytes < whole.size(); ++bytes) {
      file.assign(whole, 0, bytes);
      const auto found = told.files.recover();
      // Of who is no longer needed only the beginning is looked at.
      const bool is_missed = is_live || bytes < 2 * kBlockBytes;
      ASSERT_EQ(found.has_value(), !is_missed) << "segment " << id.value << " of " << bytes << " bytes";
    }
    file = whole;
  }
}

/// Returns the number of sets of files whose loss is damage. The loss of any other set must change nothing.
std::uint64_t count_missed_sets(const MemoryFiles& whole) {
  const auto sound = whole.recover();
  std::uint64_t missed = 0;
  for (std::uint64_t set = 1; set < 1U << whole.files.size(); ++set) {
    MemoryFiles rest = whole;
    std::uint64_t bits = set << 1U;
    std::erase_if(rest.files, [&](const auto&) { return ((bits >>= 1U) & 1U) != 0; });
    const auto found = rest.recover();
    EXPECT_TRUE(!found || (found->logs == sound->logs && found->last == sound->last)) << "set " << set;
    if (!found) ++missed;
  }
  return missed;
}

TEST(Damage, IsToldOfEverySetOfMissingFiles) {
  Story told = story();
  for (std::uint64_t index = 9; index < 30; ++index) {
    EXPECT_GT(count_missed_sets(told.files), 0U);
    told.journal.add(entry(index, 3, "one more"));
    if (index % 6 == 0) told.journal.add(base(index - 1, 3));
    told.write();
    for (const SegmentId id : told.journal.take_surplus(0)) told.files.files.erase(id);
    if (index % 5 != 0) continue;
    told.journal = Journal(told.files.recover().value(), kSegmentBytes);
    told.journal.seal();
    told.write();
  }
}

TEST(Damage, IsToldOfAMissingFileOnceAnEarlierVersionsJournalIsSealed) {
  Story told;
  told.files.make({1});
  Batch head;
  head.add({.kind = RecordKind::Segment, .term = {}, .number = 1, .content = {}});
  told.files.write({.segment = {1}, .offset = 0, .bytes = head.seal({{1}, 0}, {1})});
  told.journal = Journal(told.files.recover().value(), kSegmentBytes);
  told.journal.seal();
  told.write();
  told.journal.add(hard(1, 1));
  told.journal.add(entry(1, 1, std::string(5000, 'x')));
  told.write();
  ASSERT_EQ(told.made.back().segment, SegmentId{2});
  told.files.files.erase({2});
  EXPECT_FALSE(told.files.recover().has_value());
}

TEST(Damage, IsToldOfSectorsFromAnotherPlace) {
  Story told = story();
  const auto sound = told.files.recover();
  ASSERT_TRUE(sound.has_value());
  const Story::Made& last = told.made.back();
  std::string& file = told.files.files.at(last.segment);
  for (std::uint64_t at = last.offset; at < last.offset + last.bytes.size(); at += kSectorBytes) {
    const std::string here = file.substr(at, kSectorBytes);
    for (auto& [id, other] : told.files.files) {
      for (std::uint64_t from = 0; from < other.size(); from += kSectorBytes) {
        if (id == last.segment && from == at) continue;
        file.replace(at, kSectorBytes, std::string(other, from, kSectorBytes));
        ASSERT_FALSE(told.files.recover().has_value())
            << "byte " << at << " from " << id.value << ", " << from;
        file.replace(at, kSectorBytes, here);
      }
    }
  }
}

TEST(Damage, IsToldOfEveryBatchThatWentMissing) {
  Story told = story();
  // Two batches in the last segment: the later one proves the one before it.
  for (const std::uint64_t index : {9U, 10U}) {
    told.journal.add(entry(index, 3, "one more"));
    told.write();
  }
  ASSERT_EQ(told.made.back().offset, 2 * kBlockBytes);
  const auto sound = told.files.recover();
  ASSERT_TRUE(sound.has_value());
  std::uint64_t tried = 0;
  for (std::size_t i = 0; i + 1 < told.made.size(); ++i) {
    const Story::Made& lost = told.made[i];
    std::string& file = told.files.files.at(lost.segment);
    const bool is_needed = BatchNumber{i + 1} >= sound->live.front().first;
    if (!is_needed) continue;
    file.replace(lost.offset, lost.before.size(), lost.before);
    EXPECT_FALSE(told.files.recover().has_value()) << "batch " << i + 1;
    file.replace(lost.offset, lost.bytes.size(), lost.bytes);
    ++tried;
  }
  EXPECT_GT(tried, 3U);
}

/// A disk that puts a write elsewhere loses one and damages another.
TEST(Damage, IsToldOfEveryWriteThatWentElsewhere) {
  Story told = story();
  for (const std::uint64_t index : {9U, 10U}) {
    told.journal.add(entry(index, 3, "one more"));
    told.write();
  }
  const auto sound = told.files.recover();
  ASSERT_TRUE(sound.has_value());
  const std::map<SegmentId, std::string> whole = told.files.files;
  std::uint64_t noticed = 0;
  // Of the last write no later one tells.
  for (std::size_t i = 0; i + 1 < told.made.size(); ++i) {
    const Story::Made& lost = told.made[i];
    if (BatchNumber{i + 1} < sound->live.front().first) continue;
    for (const auto& [id, file] : whole) {
      for (std::uint64_t to = 0; to + lost.bytes.size() <= file.size(); to += kBlockBytes) {
        if (id == lost.segment && to == lost.offset) continue;
        told.files.files.at(lost.segment).replace(lost.offset, lost.before.size(), lost.before);
        told.files.files.at(id).replace(to, lost.bytes.size(), lost.bytes);
        EXPECT_FALSE(told.files.recover().has_value())
            << "batch " << i + 1 << " went to byte " << to << " of segment " << id.value;
        told.files.files = whole;
        ++noticed;
      }
    }
  }
  EXPECT_GT(noticed, 20U);
}

/// Every subset of the sectors of the write numbered `which`, the last one that was made.
void expect_torn(Story& told, std::size_t which) {
  const Story::Made& last = told.made[which];
  const std::size_t sectors = last.bytes.size() / kSectorBytes;
  ASSERT_LE(sectors, 16U);
  std::string& file = told.files.files.at(last.segment);
  const auto after = told.files.recover();
  ASSERT_TRUE(after.has_value());
  file.replace(last.offset, last.before.size(), last.before);
  const auto before = told.files.recover();
  ASSERT_TRUE(before.has_value()) << before.error().what;
  for (std::uint32_t kept = 0; kept < (1U << sectors); ++kept) {
    for (std::size_t i = 0; i < sectors; ++i) {
      const std::string& from = (kept >> i & 1U) != 0 ? last.bytes : last.before;
      file.replace(last.offset + i * kSectorBytes, kSectorBytes, from, i * kSectorBytes, kSectorBytes);
    }
    const auto found = told.files.recover();
    ASSERT_TRUE(found.has_value()) << "subset " << kept << ": " << found.error().what;
    const bool is_whole = kept + 1 == 1U << sectors;
    ASSERT_EQ(found->logs, is_whole ? after->logs : before->logs) << "subset " << kept;
    ASSERT_EQ(found->torn.empty(), is_whole || kept == 0) << "subset " << kept;
  }
}

TEST(Damage, IsWhatAStartFoundInACacheAndTheDiskNeverGot) {
  Story told = story();
  const Story::Made failed = told.made.back();
  const auto found = told.files.recover();
  told.journal = Journal(*found, kSegmentBytes);
  told.journal.seal();
  told.write();
  EXPECT_EQ(told.files.recover()->logs, found->logs) << "a seal changes nothing";
  told.files.files.at(failed.segment).replace(failed.offset, failed.before.size(), failed.before);
  EXPECT_FALSE(told.files.recover().has_value());
}

TEST(TornWrite, IsNoDamageInAnySubsetOfItsSectors) {
  Story told = story();
  ASSERT_EQ(told.made.back().bytes.size(), 2 * kBlockBytes);
  expect_torn(told, told.made.size() - 1);
}

TEST(TornWrite, IsNoDamageWhereASegmentBegins) {
  Story told = story();
  // The head of a segment is a write of its own.
  told.journal.add(entry(9, 3, std::string(5000, 'y')));
  auto head = told.journal.next_write();
  for (; head && head->makes_segment; head = told.journal.next_write()) told.files.make(head->segment);
  ASSERT_TRUE(head.has_value());
  ASSERT_EQ(head->offset, 0U);
  told.made.push_back({head->segment, 0, std::string(head->bytes),
                       told.files.files.at(head->segment).substr(0, head->bytes.size())});
  told.files.files.at(head->segment).replace(0, head->bytes.size(), head->bytes);
  expect_torn(told, told.made.size() - 1);
}

}  // namespace
}  // namespace pawl::journal
