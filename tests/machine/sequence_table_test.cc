// Goal: the table keeps its books right where names come, go and come again, and a copy goes on by itself.

#include "core/machine/sequences/sequence_table.h"

#include <gtest/gtest.h>

#include <string>

namespace pawl::machine {
namespace {

Sequence named(const std::string& name) {
  return {.name = name, .parameters = {}, .current = 0, .revision = 0, .incarnation = 1};
}

TEST(SequenceTable, ACopyGoesOnByItself) {
  SequenceTable table;
  for (int i = 0; i < 1000; ++i) table.restore(named("s" + std::to_string(i)));
  for (int i = 0; i < 10; ++i) table.advance(table.find("s" + std::to_string(i * 7)), i, 1);
  table.erase(table.find("s999"));
  table.settle();
  SequenceTable copy(table);
  table.erase(table.find("s7"));
  table.settle();
  EXPECT_NE(copy.find("s7"), SequenceTable::Place::None);
  copy.advance(copy.find("s8"), 5, 1);
  copy.settle();
  RowChanges changes;
  copy.take_changes(changes);
  // Ten that had changed before, the one that was deleted, and one more.
  EXPECT_EQ(changes.size(), 12U);
  changes = {};
  table.take_changes(changes);
  EXPECT_EQ(changes.size(), 11U);
  changes = {};
  copy.take_changes(changes);
  EXPECT_TRUE(changes.empty());
}

TEST(SequenceTable, ANameThatWasDeletedAndMadeAgainLeavesOnce) {
  SequenceTable table;
  table.restore(named("a"));
  table.advance(table.find("a"), 3, 1);
  table.settle();
  table.erase(table.find("a"));
  table.create(named("a"));
  table.settle();
  table.erase(table.find("a"));
  table.create(named("a"));
  table.create(named("b"));
  table.settle();
  RowChanges taken;
  table.take_changes(taken);
  const std::vector<RowChange> changes = taken.apart();
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_TRUE(changes[0].row.has_value());
  EXPECT_EQ(std::get<SequenceRowKey>(changes[1].key).name, "b");
}

TEST(SequenceTable, ParametersStayWithTheirSequence) {
  SequenceTable table;
  Sequence by_ten = named("by-ten");
  by_ten.parameters.increment = 10;
  table.create(by_ten);
  table.create(named("usual"));
  EXPECT_EQ(table[table.find("by-ten")].parameters.increment, 10);
  EXPECT_EQ(table[table.find("usual")].parameters.increment, 1);
  by_ten.parameters.increment = 1;
  table.replace(table.find("by-ten"), by_ten);
  EXPECT_EQ(table[table.find("by-ten")].parameters.increment, 1);
}

}  // namespace
}  // namespace pawl::machine
