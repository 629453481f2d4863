// Goal: whatever a disk does to a bit of the rows' files, or to the length of one, a start calls it damage,
// unless it is in a file that decides nothing. What a crash tore behind the last flush is none. Method: the
// rows of a history of three nodes, in two flushes; each file is changed in one place, and opened as pawld
// does. The log has a test of its own (tests/sim/whole_files_test.cc).
//
// Some places are tried; with PAWL_EVERY_BIT=1 all of them, which takes minutes (TMPDIR=/dev/shm spares the
// syncs).

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <string>

#include "real/disk/folder.h"
#include "real/disk/row_store.h"
#include "tests/node/cluster.h"
#include "tests/real/some_rows.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

class WholeRows : public testing::Test {
 protected:
  void SetUp() override {
    node::Cluster cluster(3);
    const std::uint64_t leader = cluster.elect();
    auto rows = RowStore::open(path_, OpenMode::Create, no_failure).value();
    checkpoints_[{}] = machine::StateMachine().digest();
    std::size_t written = 0;
    for (const char* name : {"orders", "shop/refunds"}) {
      before_last_flush_ = files_in(path_);
      (void)cluster.ask(
          leader, machine::Request{"a key", machine::SequenceReserve{name, 1, machine::OnMissing::Create}});
      cluster.settle();
      for (; written < cluster.written(leader).size(); ++written)
        if (const auto& changed = cluster.written(leader)[written].rows) rows.add(*changed);
      ASSERT_TRUE(rows.flush().has_value());
      newest_ = cluster.node(leader).status().applied;
      checkpoints_[newest_] = cluster.node(leader).status().digest;
    }
    ASSERT_EQ(rows.backend().tables().size(), 2U);
    files_ = files_in(path_);
  }

  using Files = std::map<std::string, std::string>;
  static Files files_in(const std::string& path) {
    Files files;
    for (const auto& file : std::filesystem::directory_iterator(path)) {
      std::ifstream bytes(file.path(), std::ios::binary);
      files[file.path().filename()].assign(std::istreambuf_iterator<char>(bytes), {});
    }
    return files;
  }
  std::string name_beginning(std::string_view beginning) const {
    return files_.lower_bound(std::string(beginning))->first;
  }

  /// One of so many places is tried; a prime, so that it is every bit of a byte in turn.
  static std::size_t stride(std::size_t usual) {
    return std::getenv("PAWL_EVERY_BIT") != nullptr ? 1 : usual;
  }

  /// With the file `name` as `bytes`, and all others sound.
  void try_start(const std::string& name, const std::string& bytes) {
    const std::string path = folder_ / "copy";
    std::filesystem::remove_all(path);
    std::filesystem::create_directory(path);
    for (const auto& [each, sound] : files_)
      std::ofstream(path + "/" + each, std::ios::binary) << (each == name ? bytes : sound);
    machine::StoredState state;
    auto rows = RowStore::open(path, OpenMode::MustExist, [](const Failure&) {});
    const auto mark = rows ? rows->read(state) : std::unexpected(rows.error());
    ++starts_[name][!mark ? (mark.error().what.starts_with("the checkpoint (rows/) is corrupt") ? "damaged"
                                                                                                : "refused")
                    : mark->index == newest_ ? "whole"
                                             : "earlier"];
    if (!mark) return;
    ASSERT_TRUE(checkpoints_.contains(mark->index));
    ASSERT_EQ(machine::StateMachine(std::move(state)).digest(), checkpoints_.at(mark->index));
  }

  void expect_damage_is_called_so() {
    for (const auto& [name, outcomes] : starts_) {
      for (const auto& [outcome, count] : outcomes) {
        std::cout << name << ": " << count << ' ' << outcome << '\n';
        const bool decides_nothing = name == "IDENTITY" || name.starts_with("OPTIONS");
        EXPECT_EQ(outcome, decides_nothing ? "whole" : "damaged") << name;
      }
    }
  }

  TemporaryFolder folder_;
  const std::string path_ = folder_ / "rows";
  Files files_;
  Files before_last_flush_;
  std::map<LogIndex, Digest> checkpoints_;
  LogIndex newest_;
  std::map<std::string, std::map<std::string, int>> starts_;
};

TEST_F(WholeRows, AreThereIfNothingIsDamaged) {
  try_start("none", "");
  EXPECT_EQ(starts_["none"]["whole"], 1);
}

TEST_F(WholeRows, NoFlippedBitMakesOtherRows) {
  for (const auto& [name, sound] : files_) {
    for (std::size_t bit = 0; bit < 8 * sound.size(); bit += stride(503)) {
      std::string bytes = sound;
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
      ASSERT_NO_FATAL_FAILURE(try_start(name, bytes)) << name << ", bit " << bit;
    }
  }
  expect_damage_is_called_so();
}

/// RocksDB takes the properties apart unchecked, and the highest bit of their last word says how.
TEST_F(WholeRows, NoHighBitAtTheEndOfATableAbortsAStart) {
  for (const auto& [name, sound] : files_) {
    if (!name.ends_with(".sst")) continue;
    for (std::size_t at = sound.size() - 200; at < sound.size(); ++at) {
      std::string bytes = sound;
      bytes[at] = static_cast<char>(bytes[at] ^ 0x80);
      ASSERT_NO_FATAL_FAILURE(try_start(name, bytes)) << name << ", byte " << at;
    }
  }
  expect_damage_is_called_so();
}

TEST_F(WholeRows, AManifestOfAnEarlierFlushIsDamage) {
  const std::string manifest = name_beginning("MANIFEST");
  try_start(manifest, before_last_flush_.at(manifest));
  expect_damage_is_called_so();
}

TEST_F(WholeRows, AFlushThatACrashToreIsNoDamage) {
  const std::string manifest = name_beginning("MANIFEST");
  const std::string whole = files_.at(manifest);
  files_.erase(name_beginning("SEAL"));
  files_.insert(*before_last_flush_.lower_bound("SEAL"));
  for (std::size_t bytes = before_last_flush_.at(manifest).size(); bytes < whole.size(); bytes += stride(7))
    ASSERT_NO_FATAL_FAILURE(try_start(manifest, whole.substr(0, bytes)));
  EXPECT_EQ(starts_[manifest]["damaged"] + starts_[manifest]["refused"], 0);
  EXPECT_GT(starts_[manifest]["earlier"], 0);
}

TEST_F(WholeRows, OfAVersionWithoutSealsAreThere) {
  files_.erase(name_beginning("SEAL"));
  try_start("none", "");
  EXPECT_EQ(starts_["none"]["whole"], 1);
}

TEST_F(WholeRows, NoLaterFlushSealsDamageIn) {
  {
    auto rows = RowStore::open(path_, OpenMode::MustExist, no_failure).value();
    files_ = files_in(path_);
    EXPECT_TRUE(rows.backend().verify([] { return true; }).has_value());
    // The length of the first record.
    std::fstream(path_ + "/" + name_beginning("MANIFEST")).seekp(5).put('\x40');
    rows.add({.changes = {}, .applied = newest_, .applied_time = {}, .entry_bytes = 0});
    ASSERT_TRUE(rows.flush().has_value());
    const auto verified = rows.backend().verify([] { return true; });
    EXPECT_TRUE(!verified && verified.error().kind == BackendError::Kind::Corrupt);
  }
  const auto again = RowStore::open(path_, OpenMode::MustExist, no_failure);
  ASSERT_FALSE(again.has_value());
  EXPECT_TRUE(again.error().damage.contains("MANIFEST")) << again.error().what;
}

TEST_F(WholeRows, NoShorterFileMakesOtherRows) {
  for (const auto& [name, sound] : files_) {
    for (std::size_t bytes = 0; bytes < sound.size(); bytes += stride(101))
      ASSERT_NO_FATAL_FAILURE(try_start(name, sound.substr(0, bytes))) << name << " of " << bytes << " bytes";
  }
  expect_damage_is_called_so();
}

}  // namespace
}  // namespace pawl::real
