// Goal: what a node of pawl wrote is what it finds when it starts again.

#include "sim/pawl/disk_image.h"

#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

#include "sim/pawl/system.h"

namespace pawl::sim {
namespace {

node::Persist entry(std::uint64_t index) {
  node::Persist persist;
  persist.log.append.push_back({.term = Term{1}, .index = LogIndex{index}, .bytes = 0, .command = nullptr});
  return persist;
}

TEST(DiskImage, HoldsWhatWasWritten) {
  DiskImage image;
  for (std::uint64_t index = 1; index <= 3; ++index) image.apply(entry(index));
  EXPECT_EQ(image.last(), LogIndex{3});
  EXPECT_EQ(image.boot().raft.log.size(), 3U);
}

TEST(DiskImage, TruncationAndCompactionCutBothEnds) {
  DiskImage image;
  for (std::uint64_t index = 1; index <= 4; ++index) image.apply(entry(index));
  node::Persist cut;
  cut.log.truncate_from = LogIndex{4};
  cut.log.compact_to = raft::LogPosition{Term{1}, LogIndex{2}};
  image.apply(std::move(cut));
  EXPECT_EQ(image.base().index, LogIndex{2});
  EXPECT_EQ(image.last(), LogIndex{3});
  EXPECT_EQ(image.term_at(LogIndex{2}), Term{1});
  EXPECT_EQ(image.term_at(LogIndex{1}), Term{0});
}

TEST(DiskImage, ACopyIsItsOwn) {
  DiskImage image;
  image.apply(entry(1));
  DiskImage copy = image;
  copy.apply(entry(2));
  EXPECT_EQ(image.last(), LogIndex{1});
  EXPECT_EQ(copy.last(), LogIndex{2});
}

TEST(DiskImage, ItsFingerprintSeesTheLogAndTheVote) {
  DiskImage image;
  image.apply(entry(1));
  const Digest one = Pawl::fingerprint(Folder({image}));
  DiskImage longer = image;
  longer.apply(entry(2));
  EXPECT_NE(Pawl::fingerprint(Folder({longer})), one);
  node::Persist vote;
  vote.log.hard = raft::HardState{Term{1}, NodeId{2}};
  image.apply(std::move(vote));
  EXPECT_NE(Pawl::fingerprint(Folder({image})), one);
}

node::NodeWrite write_of(std::uint64_t seq, const std::vector<std::uint64_t>& groups) {
  node::NodeWrite write{.seq = {seq}, .parts = {}};
  for (const std::uint64_t group : groups) {
    node::Persist& part = write.parts.emplace_back(entry(1));
    part.seq = write.seq;
    part.group = {group};
  }
  return write;
}

TEST(Folder, RowsOfOneGroupBecomeDurableWithTheWritesOfOthers) {
  Folder folder(std::vector<DiskImage>(3));
  node::NodeWrite first = write_of(1, {1});
  first.parts.front().rows = {.changes = {}, .applied = {1}, .applied_time = {}};
  folder.apply(std::move(first));
  folder.apply(write_of(2, {0}));
  EXPECT_EQ(folder.of({1}).applied(), LogIndex{});
  EXPECT_EQ(folder.of({2}).last(), LogIndex{});
  folder.apply(write_of(3, {2}));
  EXPECT_EQ(folder.of({1}).applied(), LogIndex{1});
}

TEST(Folder, ACrashKeepsAnyPartsOfAWriteAndAnOldFolderStaysOld) {
  std::set<std::pair<LogIndex, LogIndex>> seen;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Folder folder(std::vector<DiskImage>(2));
    ASSERT_TRUE(folder.become_old(folder));
    node::NodeWrite write = write_of(1, {0, 1});
    write.is_current = write.parts.front().is_current = true;
    Stream choices(seed, "disk.1");
    folder.crash(&write, choices);
    seen.emplace(folder.of({0}).last(), folder.of({1}).last());
    EXPECT_TRUE(folder.is_old());
  }
  EXPECT_EQ(seen.size(), 4U);
}

TEST(Folder, ASharedJournalKeepsATornBatchForAllGroupsOrForNone) {
  std::set<std::pair<LogIndex, LogIndex>> seen;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Folder folder(std::vector<DiskImage>(3));
    folder.create_journal();
    node::NodeWrite write = write_of(1, {0, 2});
    for (node::Persist& part : write.parts) part.log.hard = raft::HardState{Term{1}, kNobody};
    Stream choices(seed, "disk.1");
    folder.crash(&write, choices);
    seen.emplace(folder.of({0}).last(), folder.of({2}).last());
  }
  EXPECT_EQ(seen, (std::set{std::pair{LogIndex{0}, LogIndex{0}}, std::pair{LogIndex{1}, LogIndex{1}}}));
}

TEST(Folder, AnIdleGroupDoesNotPinTheSharedJournal) {
  Folder folder(std::vector<DiskImage>(2));
  folder.create_journal();
  // About ten segments.
  for (std::uint64_t seq = 1; seq <= 640; ++seq) {
    node::NodeWrite write = write_of(seq, {seq == 1 ? 1U : 0U});
    write.parts.front().log.hard = raft::HardState{Term{seq}, kNobody};
    if (seq > 1) write.parts.front().log.append.clear();
    folder.apply(std::move(write));
  }
  EXPECT_LE(folder.log_files()->files().size(), 5U);
  Stream choices(1, "disk.1");
  folder.crash(nullptr, choices);
  EXPECT_EQ(folder.of({1}).last(), LogIndex{1});
  EXPECT_EQ(folder.of({0}).hard().term, Term{640});
}

TEST(DiskImage, NodesThatComeOfOtherRowsHaveNotConverged) {
  const auto settled = [](std::uint64_t next_incarnation) {
    Plan plan;
    plan.options.raft.members.voters = {{1}, {2}, {3}};
    plan.beginning.next_incarnation = next_incarnation;
    const Folder folder = Pawl::first_folder(plan);
    Stream choices(1, "node.1");
    return Pawl::settled(Pawl::boot({HostId{1}, 1, Now{}, folder, plan}, choices));
  };
  EXPECT_EQ(settled(5), settled(5));
  EXPECT_NE(settled(5), settled(6));
}

}  // namespace
}  // namespace pawl::sim
