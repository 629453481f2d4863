// Which fragments of a damaged journal may continue a checkpoint.

#include "core/recovery/salvaged_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "core/node/command.h"

namespace pawl::recovery {
namespace {

/// Each entry's cluster time is ten times its index, plus its term.
raft::Boot fragment_of(std::uint64_t first, std::uint64_t last, std::uint64_t term) {
  raft::Boot fragment;
  for (std::uint64_t index = first; index <= last; ++index) {
    Command command;
    command.now = {static_cast<std::int64_t>(10 * index + term)};
    raft::Entry& entry = fragment.log.emplace_back();
    entry.term = {term};
    entry.index = {index};
    entry.command = std::make_shared<const Command>(command);
  }
  return fragment;
}

TEST(SalvagedLog, OnlyAFragmentThatContinuesTheCheckpointIsUsed) {
  struct Case {
    const char* name;
    std::vector<raft::Boot> fragments;
    std::uint64_t last;
    bool has_unusable_entries;
  };
  const std::vector<Case> cases{
      {"no journal", {}, 5, false},
      {"it ends before the checkpoint", {fragment_of(1, 3, 2)}, 5, false},
      {"it spans the checkpoint", {fragment_of(1, 2, 2), fragment_of(4, 8, 2)}, 8, false},
      {"it begins at the next entry", {fragment_of(6, 8, 2)}, 8, false},
      {"an entry is missing", {fragment_of(1, 6, 2), fragment_of(8, 9, 2)}, 6, true},
      {"a later leader has replaced its entries", {fragment_of(1, 8, 1)}, 5, true},
      {"the newer of two", {fragment_of(1, 9, 2), fragment_of(6, 7, 3)}, 7, true},
  };
  for (const Case& it : cases) {
    SCOPED_TRACE(it.name);
    const SalvagedLog found = salvage_log({.index = {5}, .time = {52}}, it.fragments);
    EXPECT_EQ(found.log.base.index.value, 5U);
    EXPECT_EQ(found.log.log.empty() ? 5 : found.log.log.back().index.value, it.last);
    EXPECT_EQ(found.log.log.size(), it.last - 5);
    EXPECT_EQ(found.has_unusable_entries, it.has_unusable_entries);
  }
}

TEST(SalvagedLog, ACheckpointWithoutAJournalRanksAboveShorterLogsOfAnyTerm) {
  for (const std::uint64_t other_end : {4U, 6U}) {
    std::vector<GroupCopy> salvaged;
    salvaged.push_back(group_copy(
        {.raft = salvage_log({.index = {5}, .time = {}}, {}).log, .state = {}, .applied_time = {}}, {1}, {}));
    std::vector<GroupCopy> other;
    other.push_back(
        group_copy({.raft = fragment_of(1, other_end, 7), .state = {}, .applied_time = {}}, {2}, {}));
    rank_salvaged(salvaged, other);
    EXPECT_EQ(salvaged.front().last > other.front().last, other_end < 5);
  }
}

}  // namespace
}  // namespace pawl::recovery
