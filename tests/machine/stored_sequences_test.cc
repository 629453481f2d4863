// Goal: however a start cuts its rows into parts, and whichever half of the work is done first, the table is
// the one that the same sequences give when they come one by one.

#include "core/machine/sequences/stored_sequences.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace pawl::machine {
namespace {

void second_first(const Job& first, const Job& second) { in_turn(second, first); }

/// In no order; of several makers, short and long, some with parameters of their own.
Sequence numbered(std::uint64_t number) {
  const std::uint64_t drawn = number * 7919 % 100'003;
  return {.name = (drawn % 3 == 0 ? "invoices:2026:" : "") + std::to_string(drawn) +
                  std::string(drawn % 2 * 30, 'x'),
          .parameters = {.increment = drawn % 50 == 0 ? 2 : 1},
          .current = static_cast<std::int64_t>(number),
          .revision = number + 1,
          .incarnation = 1};
}

std::vector<Row> rows_of(const SequenceTable& table) {
  std::vector<Row> rows;
  table.append_rows(rows);
  return rows;
}

SequenceTable read_in_two_parts(std::uint64_t first_count, std::uint64_t count, Both both) {
  StoredSequences first;
  StoredSequences second;
  for (std::uint64_t number = 0; number < count; ++number)
    (number < first_count ? first : second).add(SequenceView::of(numbered(number)));
  first.add(std::move(second));
  first.arrange(both);
  return std::move(first).table();
}

TEST(StoredSequences, BecomeTheTableThatTheyWere) {
  // Around the sizes of a block of the order and of a chunk of the slab.
  const std::vector<std::pair<std::uint64_t, std::uint64_t>> cuts{
      {0, 0}, {0, 1}, {1, 1}, {192, 385}, {1023, 1025}, {1024, 2048}, {700, 2500}, {2047, 4094}};
  for (const auto& [first_count, count] : cuts) {
    for (const Both both : {in_turn, second_first}) {
      SCOPED_TRACE(std::to_string(first_count) + " of " + std::to_string(count));
      SequenceTable table = read_in_two_parts(first_count, count, both);
      SequenceTable expected;
      for (std::uint64_t number = 0; number < count; ++number) expected.restore(numbered(number));
      // Those that come later must find their places between the others.
      for (std::uint64_t number = count; number < 2 * count; ++number)
        for (SequenceTable* each : {&table, &expected}) each->restore(numbered(number));
      EXPECT_EQ(rows_of(table), rows_of(expected));
      EXPECT_EQ(table.digest(), expected.digest());
      EXPECT_EQ(table.bytes(), expected.bytes());
      for (std::uint64_t number = 0; number < 2 * count; ++number) {
        const SequenceTable::Place place = table.find(numbered(number).name);
        ASSERT_NE(place, SequenceTable::Place::None);
        EXPECT_EQ(table[place].copy(), numbered(number));
      }
    }
  }
}

TEST(StoredSequences, RootsLearnHowManyStandUnderThemInEveryPart) {
  StoredSequences first;
  StoredSequences second;
  for (const char* name : {"shop", "shop/a", "{shop}b", "bank/a"})
    first.add(SequenceView::of({.name = name, .revision = 9, .incarnation = 9}));
  second.add(SequenceView::of({.name = "shop/c", .revision = 0, .incarnation = 4}));
  first.add(std::move(second));
  std::string said;
  for (const auto& [root, count] : first.members()) said += root + std::to_string(count) + " ";
  EXPECT_EQ(said, "shop2 bank1 shop1 ");
  EXPECT_EQ(first.last_former_incarnation(), 4U);
}

}  // namespace
}  // namespace pawl::machine
