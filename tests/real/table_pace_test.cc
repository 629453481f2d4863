// Goal: merges that trickle still get done, their files go, and they are at full speed before writes wait.

#include "real/disk/table_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "real/disk/row_store.h"
#include "tests/real/some_rows.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

TEST(TablePace, HurriesOnlyWhereWorkPilesUp) {
  constexpr std::int64_t kMegabyte = 1 << 20;
  const std::int64_t trickle = table_bytes_per_second({});
  EXPECT_EQ(table_bytes_per_second({.files = 8 + 2 * 16, .bytes = 600 * kMegabyte}), trickle)
      << "a state, and two flushes for each group";
  EXPECT_EQ(table_bytes_per_second({.files = 14, .bytes = 14 * 64 * kMegabyte}), 4 * trickle);
  EXPECT_GE(table_bytes_per_second({.files = kFlushedFilesMax - 8}), 2000 * kMegabyte);
  EXPECT_GT(table_bytes_per_second({.unflushed_bytes = 256 * kMegabyte}), 256 * kMegabyte);
}

/// Also those that are on their way out.
std::ptrdiff_t count_tables(const std::string& path) {
  return std::ranges::count_if(std::filesystem::directory_iterator(path),
                               [](const auto& it) { return it.path().filename().string().contains(".sst"); });
}

TEST(TablePace, FilesAreMergedAndGo) {
  constexpr std::int64_t kFlushes = 20;
  const TemporaryFolder folder;
  {
    RowStore store = RowStore::open(folder / "rows", OpenMode::Create, no_failure).value();
    for (std::int64_t i = 1; i <= kFlushes; ++i) {
      const machine::Sequence sequence{.name = "a", .current = i};
      store.add({.changes = {{machine::SequenceRowKey{"a"}, machine::Row{sequence}}},
                 .applied = LogIndex{static_cast<std::uint64_t>(i)},
                 .applied_time = {},
                 .entry_bytes = 0});
      ASSERT_TRUE(store.flush().has_value());
    }
    for (int looks = 0; looks < 6000 && count_tables(folder / "rows") > 8; ++looks)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    EXPECT_LE(count_tables(folder / "rows"), 8);
  }
  machine::StoredState state;
  ASSERT_TRUE(
      RowStore::open(folder / "rows", OpenMode::MustExist, no_failure).value().read(state).has_value());
  EXPECT_EQ(state.sequences.all().at(0).current, kFlushes);
}

}  // namespace
}  // namespace pawl::real
