// Goal: whatever changes in which order, each key is written once, in the order of keys, with its newest
// value. Method: random changes of names that begin alike, beside a map.

#include "real/disk/pending_rows.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/wire/row.h"

namespace pawl::real {
namespace {

using Rows = std::vector<std::pair<std::string, std::optional<std::string>>>;

Rows rows_of(PendingRows& pending) {
  Rows said;
  pending.for_each(
      [&](std::string_view key, std::optional<std::string_view> value) { said.emplace_back(key, value); });
  return said;
}

class Changes {
 public:
  /// In each of the ways in which a sequence's row can change.
  void make(int count, std::uint64_t names) {
    for (int i = 0; i < count; ++i) {
      const std::uint64_t number = random_() % names;
      const std::string name = (number % 10 == 0 ? "invoices/2026/" : "") + std::to_string(number) +
                               std::string(number % 3 * 7, 'x');
      machine::Sequence sequence{.name = name, .current = i, .revision = random_(), .incarnation = random_()};
      sequence.parameters.increment = random_() % 50 == 0 ? 2 : 1;
      std::optional<std::string>& newest = newest_[wire::encode_row_key(machine::SequenceRowKey{name})];
      newest = wire::encode_row(sequence);
      machine::RowChanges changes;
      switch (random_() % 10) {
        case 0:
          changes.remove(machine::SequenceRowKey{name});
          newest.reset();
          break;
        case 1: pending.add(machine::Row{sequence}); break;
        default:
          changes.add(machine::SequenceView{name, sequence.parameters, sequence.current, sequence.revision,
                                            sequence.incarnation});
      }
      pending.add(changes, lent);
    }
  }
  bool are_written_as_they_became_last() { return rows_of(pending) == Rows(newest_.begin(), newest_.end()); }

  PendingRows pending;
  std::size_t lent = 0;

 private:
  std::mt19937_64 random_{5};
  std::map<std::string, std::optional<std::string>> newest_;
};

TEST(PendingRows, EachKeyIsWrittenOnceAsItBecameLast) {
  Changes changes;
  changes.make(20'000, 3'000);
  EXPECT_TRUE(changes.are_written_as_they_became_last());
}

TEST(PendingRows, AlsoOfMoreNamesThanAreKeptAsNumbers) {
  Changes changes;
  changes.make(320'000, 250'000);
  EXPECT_TRUE(changes.are_written_as_they_became_last());
}

TEST(PendingRows, ABusyGroupBorrowsRoomUntilAllIsLent) {
  Changes changes;
  changes.pending = PendingRows(1000);
  changes.make(20'000, 3'000);
  EXPECT_GT(changes.lent, 2'500U);
  EXPECT_LT(changes.lent, 4'500U);
  const std::size_t all = changes.lent = 1U << 17U;
  changes.make(20'000, 10'000);
  EXPECT_EQ(changes.lent, all);
  EXPECT_TRUE(changes.are_written_as_they_became_last());
}

TEST(PendingRows, OneThatWasBusyBorrowsAtOnceAndThenNoMore) {
  Changes changes;
  changes.pending = PendingRows(1000);
  changes.pending.expect(3'000, changes.lent);
  const std::size_t at_once = changes.lent;
  changes.make(20'000, 3'000);
  EXPECT_EQ(changes.lent, at_once);
  EXPECT_TRUE(changes.are_written_as_they_became_last());
  std::size_t all = 1U << 17U;
  PendingRows(1000).expect(3'000, all);
  EXPECT_EQ(all, 1U << 17U);
}

TEST(PendingRows, AndAfterAWriteThatFoundNoRoom) {
  Changes changes;
  for (int attempt = 0; attempt < 3; ++attempt) {
    changes.make(2'000, 3'000);
    EXPECT_TRUE(changes.are_written_as_they_became_last());
  }
  changes.make(10, 3'000);
  changes.pending.clear();
  EXPECT_TRUE(rows_of(changes.pending).empty());
}

TEST(PendingRows, KnowWhetherGatheringPays) {
  PendingRows rows;
  std::size_t lent = 0;
  const auto pays_after = [&](std::string_view names) {
    for (const char name : names) {
      machine::RowChanges changes;
      changes.add(machine::SequenceView{{&name, 1}, {}, 0, 0, 0});
      rows.add(changes, lent);
    }
    rows_of(rows);
    return rows.were_many_overtaken();
  };
  EXPECT_FALSE(pays_after(""));
  EXPECT_FALSE(pays_after("abcda"));
  EXPECT_TRUE(pays_after("a"));
}

}  // namespace
}  // namespace pawl::real
