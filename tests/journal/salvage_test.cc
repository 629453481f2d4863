// What salvage() finds in a damaged journal, and what it must not take for records.

#include "core/journal/salvage.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/journal/batch.h"
#include "tests/journal/memory_files.h"

namespace pawl::journal {
namespace {

using Indexes = std::vector<std::vector<std::uint64_t>>;

class Salvage : public testing::Test {
 protected:
  struct Place {
    SegmentId segment;
    std::uint64_t offset = 0;
  };

  /// In a batch of its own.
  Place append(const Record& record) {
    journal_.add(record);
    Place place;
    while (const auto write = journal_.next_write()) {
      disk.write(*write);
      place = {write->segment, write->offset};
    }
    return place;
  }

  void corrupt(Place place, std::uint64_t byte = 0) {
    disk.files.at(place.segment)[place.offset + byte] ^= 1;
  }

  Indexes fragments() const {
    const auto found = salvage(disk.for_reading());
    Indexes indexes;
    for (const StoredLog& log : found.value().at(kFirstGroup)) {
      if (!log.entries.empty()) indexes.emplace_back();
      for (const StoredEntry& it : log.entries) indexes.back().push_back(it.position.index.value);
    }
    return indexes;
  }

  MemoryFiles disk;

 private:
  Journal journal_{kSegmentBytes, {}};
};

TEST_F(Salvage, ACorruptBatchCostsOnlyItsOwnEntries) {
  std::vector<Place> places;
  for (std::uint64_t index = 1; index <= 6; ++index) places.push_back(append(entry(index, 1, "entry")));
  EXPECT_EQ(fragments(), (Indexes{{1, 2, 3, 4, 5, 6}}));
  corrupt(places[2]);
  EXPECT_FALSE(disk.recover());
  EXPECT_EQ(fragments(), (Indexes{{1, 2}, {4, 5, 6}}));
}

TEST_F(Salvage, AMissingOrShortFileCostsOnlyWhatIsGone) {
  std::vector<Place> places;
  for (std::uint64_t index = 1; index <= 6; ++index) places.push_back(append(entry(index, 1, "entry")));
  disk.files.at(places[5].segment).resize(places[5].offset + 100);
  EXPECT_EQ(fragments(), (Indexes{{1, 2, 3, 4, 5}}));
  disk.files.erase(places[2].segment);
  EXPECT_EQ(fragments(), (Indexes{{1, 2}, {5}}));
}

TEST_F(Salvage, EntriesAreNotJoinedOverALostTruncation) {
  append(entry(1, 1, "replaced"));
  const Place truncation = append(truncate(1));
  const Place replacement = append(entry(1, 2, "kept"));
  append(entry(2, 2, "kept"));
  corrupt(truncation);
  corrupt(replacement);
  EXPECT_EQ(fragments(), (Indexes{{1}, {2}}));
}

TEST_F(Salvage, AValueIsNotTakenForABatch) {
  // Zeros look like the header of an empty batch.
  const Place place = append(entry(1, 1, std::string(5000, '\0')));
  corrupt(place);
  const std::vector<IntactBatch> batches = intact_batches(disk.for_reading(), place.segment);
  ASSERT_EQ(batches.size(), 1U);
  EXPECT_EQ(batches.front().offset, 0U);
}

}  // namespace
}  // namespace pawl::journal
