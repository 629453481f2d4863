// Every reader of a checkpoint finds the versions in its blocks.

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "real/disk/row_snapshot.h"
#include "real/disk/row_store.h"
#include "tests/real/some_rows.h"
#include "tests/real/some_versions.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

class StoredBlocks : public testing::TestWithParam<StorageKind> {
 protected:
  void SetUp() override {
    open(OpenMode::Create);
    write(version_write(revisions(1, 1001)));
    write(version_write({}, revisions(1, 140)));
  }
  RowStore& rows() { return *store_; }
  void write(const node::RowsWrite& changes) {
    store_->add(changes);
    ASSERT_TRUE(store_->flush());
  }
  std::vector<std::uint64_t> restart() {
    open(OpenMode::MustExist);
    machine::StoredState state;
    EXPECT_TRUE(store_->read(state));
    return revisions_in(state.store);
  }
  std::size_t database_rows() const {
    std::size_t count = 0;
    const auto it = store_->backend().snapshot();
    for (it->seek({}); it->valid(); it->next()) ++count;
    return count;
  }

 private:
  void open(OpenMode mode) {
    store_.reset();
    store_ =
        std::make_unique<RowStore>(RowStore::open(folder_ / "rows", mode, no_failure, GetParam()).value());
  }

  TemporaryFolder folder_;
  std::unique_ptr<RowStore> store_;
};

INSTANTIATE_TEST_SUITE_P(Backends, StoredBlocks, testing::Values(StorageKind::RocksDb, StorageKind::Sqlite));

TEST_P(StoredBlocks, RemovalsContinueAfterARestart) {
  // Seven blocks, a mask and the applied mark.
  EXPECT_EQ(database_rows(), 9U);
  EXPECT_EQ(restart(), revisions(140, 1001));
  rows().add(version_write(revisions(1001, 1100), revisions(140, 600)));
  write(version_write({}, revisions(1050, 1100)));
  EXPECT_EQ(restart(), revisions(600, 1050));
  write(version_write({}, revisions(600, 1050)));
  EXPECT_EQ(database_rows(), 1U);
}

TEST_P(StoredBlocks, ASnapshotInSmallPartsHasSingleVersions) {
  std::vector<machine::StoreRow> sent;
  node::RowsRead read;
  for (std::uint64_t part = 0; !read.is_final; ++part) {
    read = rows().read(node::ReadRows{.reader = {2}, .part = part, .bytes = 1}).value();
    ASSERT_FALSE(read.rows.empty());
    for (const machine::Row& row : read.rows) sent.push_back(std::get<machine::StoreRow>(row));
  }
  EXPECT_EQ(revisions_in(sent), revisions(140, 1001));
}

TEST_P(StoredBlocks, ABackupHasSingleVersionsAndCanStopWithinABlock) {
  std::vector<machine::StoreRow> sent;
  ASSERT_TRUE(RowSnapshot(rows()).for_each(kFirstGroup, [&](std::string_view key, std::string_view value) {
    sent.push_back(std::get<machine::StoreRow>(wire::decode_row(key, value).value()));
    return sent.size() < 200;
  }));
  EXPECT_EQ(revisions_in(sent), revisions(140, 340));
}

TEST_P(StoredBlocks, AnInstalledSnapshotReplacesThem) {
  StatePart part;
  for (const machine::RowChange& change : version_write(revisions(500, 520)).changes.apart())
    part.rows.push_back(change.row.value_or(machine::Row{}));
  ASSERT_TRUE(rows().write({.is_new = true, .parts = {std::make_shared<const StatePart>(part)}}));
  ASSERT_TRUE(rows().install({{1}, {9}}, {}, {}));
  write(version_write(revisions(520, 700), revisions(500, 510)));
  EXPECT_EQ(restart(), revisions(510, 700));
}

}  // namespace
}  // namespace pawl::real
