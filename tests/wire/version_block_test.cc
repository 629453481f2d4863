// Blocks of versions read back as the rows that they replace, whatever is added and removed.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/wire/block_reader.h"
#include "core/wire/block_writer.h"
#include "core/wire/row.h"

namespace pawl::wire {
namespace {

using store::Position;
using StoredBytes = std::map<std::string, std::string>;

/// Like a database, it shows a batch only after the commit.
class Checkpoint final : public RowBatch {
 public:
  void add(Position position, std::size_t value_bytes = 3) {
    const store::VersionPtr version =
        store::Version::make({"k", Bytes(std::string(value_bytes, 'v')), position, position.revision, 1, 1});
    changes_.add({position, version});
    expected[encode_version_key("s", position)] = encode_row(machine::StoreRow{"s", version});
  }
  void add_run(std::uint64_t first, std::uint64_t count, std::uint64_t step = 1) {
    for (std::uint64_t at = 0; at < count; ++at) add({first + at * step, 0});
  }
  void remove(Position position) {
    changes_.remove(position);
    expected.erase(encode_version_key("s", position));
  }
  std::expected<void, WireError> flush() {
    changes_.normalize();
    batch_ = rows;
    reads = writes = 0;
    BlockWriter writer(directory_, *this);
    if (auto written = writer.write(std::exchange(changes_, {"s"})); !written) return written;
    rows = batch_;
    for (auto& update : writer.take_updates()) directory_.apply(std::move(update));
    return {};
  }
  /// The error, or "ok" if the rows are the expected ones, in order.
  std::string reopen() {
    std::vector<std::pair<const std::string, std::string>> found;
    const auto add_row = [&](std::string_view key, std::string_view value) {
      found.emplace_back(key, value);
    };
    directory_ = {};
    BlockReader reader;
    for (const auto& [key, value] : rows)
      if (const auto read = reader.read(key, value, add_row, &directory_); !read) return read.error().detail;
    if (const auto finished = reader.finish(); !finished) return finished.error().detail;
    return std::ranges::equal(found, expected) ? "ok" : "other rows";
  }

  StoredBytes rows;
  StoredBytes expected;
  int reads = 0;
  int writes = 0;

 private:
  std::optional<std::string> get(std::string_view key) override {
    ++reads;
    const auto found = rows.find(std::string(key));
    return found == rows.end() ? std::nullopt : std::optional(found->second);
  }
  std::optional<std::string> seek(std::string_view key) override {
    const auto found = rows.lower_bound(std::string(key));
    return found == rows.end() ? std::nullopt : std::optional(found->first);
  }
  void put(std::string_view key, std::string_view value) override {
    ++writes;
    batch_[std::string(key)] = value;
  }
  void erase(std::string_view key) override { EXPECT_EQ(batch_.erase(std::string(key)), 1U); }

  store::VersionChanges changes_{"s"};
  BlockDirectory directory_;
  StoredBytes batch_;
};

std::size_t bytes_in(const StoredBytes& rows) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : rows) bytes += key.size() + value.size();
  return bytes;
}

TEST(VersionBlocks, HaveTheDocumentedBytes) {
  using namespace std::string_literals;
  Checkpoint disk;
  disk.add_run(0x0102, 10);
  ASSERT_TRUE(disk.flush());
  std::string block;
  for (const auto& [key, row] : disk.expected) block += row;
  disk.remove({0x0103, 0});
  disk.remove({0x010b, 0});
  ASSERT_TRUE(disk.flush());
  const std::string key = "vss\0\0\0\0\0\0\0\1\2\0\0\0\0"s;
  EXPECT_EQ(disk.rows, (StoredBytes{{key + 'a', "\2\2"s + std::string(14, '\0')}, {key + 'b', block}}));
}

TEST(VersionBlocks, ScatteredRemovalsReadNothing) {
  Checkpoint disk;
  disk.add_run(1, 1280);
  ASSERT_TRUE(disk.flush());
  EXPECT_EQ(disk.writes, 10);
  ASSERT_EQ(disk.reopen(), "ok");
  for (std::uint64_t revision = 1; revision <= 1280; revision += 4) disk.remove({revision, 0});
  ASSERT_TRUE(disk.flush());
  EXPECT_EQ(disk.reads, 0);
  EXPECT_EQ(disk.writes, 10);
  EXPECT_EQ(disk.reopen(), "ok");
}

TEST(VersionBlocks, AnEvictableValueHasItsOwnRowEvenInsideABlock) {
  Checkpoint disk;
  disk.add_run(10, 40, 10);
  ASSERT_TRUE(disk.flush());
  disk.add({205, 0}, 257);
  ASSERT_TRUE(disk.flush());
  EXPECT_EQ(disk.rows.size(), 3U);
  EXPECT_TRUE(disk.rows.contains(encode_version_key("s", {205, 0})));
  EXPECT_EQ(disk.reopen(), "ok");
}

TEST(VersionBlocks, DistantRevisionsAreInDifferentBlocks) {
  Checkpoint disk;
  disk.add_run(1, 100, kBlockRevisionsMax / 19);
  ASSERT_TRUE(disk.flush());
  EXPECT_EQ(disk.rows.size(), 5U);
  EXPECT_EQ(disk.reopen(), "ok");
}

TEST(VersionBlocks, FollowRandomChangesAndFreeTheirSpace) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    std::mt19937_64 random(seed);
    Checkpoint disk;
    std::vector<Position> live;
    std::map<std::uint64_t, std::uint32_t> ordinals;
    std::uint64_t newest = 1;
    for (std::uint64_t round = 0; round < 30; ++round) {
      for (std::uint64_t left = random() % 300; left > 0; --left) {
        const bool is_late = random() % 100 < seed;
        const std::uint64_t revision = is_late ? 1 + random() % newest : newest += random() % 3;
        live.push_back({revision, ordinals[revision]++});
        disk.add(live.back(), random() % 200 < seed ? 300 : 20);
      }
      for (std::uint64_t left = random() % 300; left > 0 && !live.empty(); --left) {
        std::swap(live[random() % live.size()], live.back());
        disk.remove(live.back());
        live.pop_back();
      }
      ASSERT_TRUE(disk.flush());
      ASSERT_LE(2 * bytes_in(disk.rows), 3 * bytes_in(disk.expected)) << seed;
      if (random() % 3 == 0) {
        ASSERT_EQ(disk.reopen(), "ok") << seed;
      }
    }
    ASSERT_EQ(disk.reopen(), "ok") << seed;
    for (const Position position : live) disk.remove(position);
    ASSERT_TRUE(disk.flush());
    EXPECT_EQ(disk.rows, StoredBytes{});
  }
}

TEST(VersionBlocks, CorruptOnesAreRefused) {
  Checkpoint whole;
  whole.add_run(1, 10);
  ASSERT_TRUE(whole.flush());
  const std::string block = encode_block_key({"s", {1, 0}});
  const std::string mask = encode_block_key({"s", {1, 0}, BlockKey::Part::Mask});
  const std::string bytes = whole.rows.at(block);
  const auto error_of = [&](StoredBytes rows) {
    Checkpoint disk = whole;
    disk.rows = std::move(rows);
    return disk.reopen();
  };
  EXPECT_EQ(error_of({{block, ""}}), "version block: empty");
  EXPECT_EQ(error_of({{block, bytes.substr(0, bytes.size() - 1)}}), "version block: corrupt");
  EXPECT_EQ(error_of({{block, bytes + bytes}}), "version block: a version is out of order");
  EXPECT_EQ(error_of({{encode_block_key({"s", {2, 0}}), bytes}}), "version block: a version is out of order");
  EXPECT_EQ(error_of({{mask, encode_mask(1)}}), "version block: a mask has no block");
  EXPECT_EQ(error_of({{mask, "x"}, {block, bytes}}), "version block: the mask has the wrong length");
  EXPECT_EQ(error_of({{mask, encode_mask(1U << 10U)}, {block, bytes}}),
            "version block: the mask is longer than the block");
  whole.rows.at(block).pop_back();
  for (std::uint64_t revision = 1; revision <= 5; ++revision) whole.remove({revision, 0});
  EXPECT_EQ(whole.flush().error().detail, "version block: corrupt");
}

}  // namespace
}  // namespace pawl::wire
