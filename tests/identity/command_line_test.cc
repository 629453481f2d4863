// Goal: after its first start a folder rules, and a flag that contradicts it is refused.

#include "core/identity/command_line.h"

#include <gtest/gtest.h>

#include "tests/identity/three.h"

namespace pawl::identity {
namespace {

Refusal refusal_of(const CommandLine& line, const KnownCluster& known) {
  return later_start(line, known).error();
}

TEST(CommandLine, ANewFolderBeginsAloneOnlyIfItMay) {
  EXPECT_EQ(first_start({.id = NodeId{2}}, 7).error(), Refusal::NoCluster);
  const auto known = first_start({.id = NodeId{2}, .peer = at("m2"), .may_begin_alone = true}, 7);
  EXPECT_TRUE(Membership(known.value()).is_alone());
}

TEST(CommandLine, MoreThanFiveFoundersHaveManyGroupsUnlessTheySayOtherwise) {
  CommandLine line = line_of(2);
  EXPECT_EQ(first_start(line, 7)->groups, 1U);
  line.members.insert({{NodeId{4}, at("m4")}, {NodeId{5}, at("m5")}});
  const KnownCluster of_five = first_start(line, 7).value();
  EXPECT_EQ(of_five.groups, 1U);
  line.members.emplace(NodeId{6}, at("m6"));
  EXPECT_EQ(first_start(line, 7)->groups, 16U);
  EXPECT_EQ(later_start(line, of_five)->groups, 16U) << "the sixth was forgotten at first";
  line.groups = 1;
  EXPECT_EQ(first_start(line, 7)->groups, 1U);

  KnownCluster born_with_one = founder(2);
  born_with_one.groups = 1;
  EXPECT_EQ(later_start(line_of(2), born_with_one), born_with_one);
}

TEST(CommandLine, WhatIsForgottenChangesNothing) {
  EXPECT_EQ(later_start({.id = NodeId{2}}, founder(2)), founder(2));
}

TEST(CommandLine, WhatContradictsTheFolderIsRefused) {
  EXPECT_EQ(refusal_of(line_of(1), founder(2)), Refusal::OtherNode);
  EXPECT_EQ(refusal_of({.id = NodeId{2}, .members = {{NodeId{2}, at("m2")}}}, founder(2)),
            Refusal::OtherMembers);
  EXPECT_EQ(refusal_of({.id = NodeId{2}, .groups = 2}, founder(2)), Refusal::OtherGroups);
  EXPECT_EQ(refusal_of({.id = NodeId{2}, .join = {at("m1")}}, founder(2)), Refusal::NoJoiner);
  KnownCluster removed = founder(2);
  removed.is_removed = true;
  EXPECT_EQ(refusal_of(line_of(2), removed), Refusal::Removed);
}

TEST(CommandLine, UntilSomethingIsPromisedAllMayBeSaidAnew) {
  const KnownCluster mistyped =
      first_start({.id = NodeId{2}, .peer = at("m2"), .join = {at("m9")}, .groups = 3}, 2).value();
  CommandLine line = line_of(2);
  line.groups = 1;
  EXPECT_EQ(later_start(line, mistyped), first_start(line, 2));
}

TEST(CommandLine, LastYearsLineTakesNoAddressBack) {
  KnownCluster known = founder(2);
  known.addresses[NodeId{3}] = at("moved");
  EXPECT_EQ(later_start(line_of(2), known)->addresses.at(NodeId{3}), at("moved"));
  CommandLine line = line_of(2);
  line.members[NodeId{3}] = at("moved-again");
  EXPECT_EQ(later_start(line, known)->addresses.at(NodeId{3}), at("moved-again"));
}

}  // namespace
}  // namespace pawl::identity
