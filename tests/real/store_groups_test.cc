// Goal: several groups share one journal and one database and find each their own in them, and one that
// writes nothing does not make the journal grow. Method: the store and its threads alone, on a real disk.

#include <gtest/gtest.h>

#include <filesystem>

#include "core/node/command.h"
#include "real/disk/disk_writer.h"
#include "real/disk/store.h"
#include "tests/real/some_rows.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

class StoreOfGroups : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kGroups = 300;

  std::expected<std::vector<node::Boot>, Failure> start(std::uint64_t groups = kGroups) {
    store_.reset();
    auto folder = Folder::open(path(), {ClusterId{7}, NodeId{2}}).value();
    store_.emplace(Store::open(folder, no_failure).value());
    return store_->boot(groups);
  }
  std::string path() const { return temporary_ / "d"; }

  /// Entries without content, of term 1.
  static DiskWrite appends(GroupId group, std::uint64_t first, std::uint64_t last) {
    DiskWrite write;
    write.group = group;
    write.must_sync = true;
    write.hard = raft::HardState{Term{1}, NodeId{1 + group.value}};
    for (std::uint64_t index = first; index <= last; ++index) {
      const raft::Entry entry{.term = {1}, .index = {index}, .bytes = 0, .command = nullptr};
      write.append.push_back(
          {{entry.term, entry.index}, std::make_shared<const std::string>(wire::encode_entry(entry))});
    }
    return write;
  }
  /// A whole state of one sequence, after entry 9.
  static DiskWrite installs(GroupId group, const std::string& name) {
    DiskWrite write = appends(group, 1, 0);
    write.reset_to = {Term{1}, LogIndex{9}};
    StatePart part;
    part.rows.emplace_back(machine::Sequence{.name = name, .incarnation = 1});
    write.state = {.is_new = true, .parts = {std::make_shared<const StatePart>(std::move(part))}};
    return write;
  }
  void write(const DiskWrite& one) { ASSERT_TRUE(store_->log().write(std::span(&one, 1)).has_value()); }

  TemporaryFolder temporary_;
  std::optional<Store> store_;
};

TEST_F(StoreOfGroups, WhatRestsIsCarriedForwardWhileAnotherWrites) {
  ASSERT_TRUE(start().has_value());
  for (GroupId group{1}; group.value < kGroups; group = group.next()) write(appends(group, 1, 3));
  DiskWrite shorter = appends({7}, 3, 4);
  shorter.truncate_from = LogIndex{3};
  shorter.compact_to = {Term{1}, LogIndex{0}};
  write(shorter);
  const auto megabyte = std::make_shared<const std::string>(1U << 20U, 'x');
  for (std::uint64_t index = 1; index <= 160; ++index) {
    // What is carried was found by a start, and was carried before.
    if (index == 80) {
      ASSERT_TRUE(start().has_value());
    }
    DiskWrite busy = appends(kFirstGroup, 1, 0);
    busy.append.push_back({{Term{1}, LogIndex{index}}, megabyte});
    busy.compact_to = {Term{1}, LogIndex{index}};
    write(busy);
    store_->rows().add({.changes = {}, .applied = {index}, .applied_time = {}});
  }
  EXPECT_LE(std::ranges::distance(std::filesystem::directory_iterator(path() + "/log")), 10)
      << "segments, of 20 written";
  const auto boots = start();
  ASSERT_TRUE(boots.has_value()) << boots.error().what;
  for (std::uint64_t group = 1; group < kGroups; ++group) {
    EXPECT_EQ((*boots)[group].raft.hard.voted_for.value, 1 + group);
    EXPECT_EQ((*boots)[group].raft.log.size(), group == 7 ? 4U : 3U);
  }
}

TEST_F(StoreOfGroups, StatesOfSeveralArriveInOneStepAndTouchNoOther) {
  ASSERT_TRUE(start().has_value());
  std::vector<PersistSeq> persisted;
  {
    Room room(path(), [](std::uint64_t) {});
    RowWriter rows(store_->rows(), room, [](node::RowsPersisted) {}, no_failure);
    DiskWriter disk(store_->log(), rows, room, [&](PersistSeq seq) { persisted.push_back(seq); }, no_failure);
    std::vector writes{installs({1}, "first"), installs({299}, "last"), appends({0}, 1, 2),
                       installs({1}, "second")};
    for (std::size_t i = 0; i < writes.size(); ++i) writes[i].seq = {1 + i / 2};
    disk.add(writes);
    disk.drain();
  }
  EXPECT_EQ(persisted, (std::vector<PersistSeq>{{1}, {2}})) << "a step counts when all its parts are durable";
  const auto read = store_->rows().read({.reader = {3}, .part = 0, .bytes = 1000, .group = {1}}).value();
  EXPECT_TRUE(read.is_final && read.rows.size() == 1 && read.group == GroupId{1});
  const auto boots = start().value();
  EXPECT_EQ(boots[0].raft.log.size(), 2U);
  EXPECT_EQ(boots[0].state.sequences.count(), 0U);
  ASSERT_EQ(boots[1].state.sequences.count(), 1U);
  EXPECT_EQ(boots[1].state.sequences.all().front().name, "second");
  EXPECT_EQ(boots[299].state.sequences.all().at(0).name, "last");
  EXPECT_EQ(boots[299].raft.applied, LogIndex{9});
}

TEST_F(StoreOfGroups, OneThatTheClusterDoesNotHaveIsRefused) {
  ASSERT_TRUE(start().has_value());
  write(appends({5}, 1, 1));
  const Failure refusal = start(5).error();
  EXPECT_TRUE(refusal.what.contains("the journal contains group 5")) << refusal.what;
  EXPECT_EQ(refusal.damage, "") << "nothing is healed";
}

}  // namespace
}  // namespace pawl::real
