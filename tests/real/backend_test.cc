// The conformance suite of the storage back ends, and SQLite's detection of corruption.

#include "real/disk/backend/backend.h"

#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <thread>

#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

using Contents = std::map<std::string, std::string>;

Contents scan(Backend::Snapshot& snapshot, std::string_view from = "") {
  Contents found;
  for (snapshot.seek(from); snapshot.valid(); snapshot.next()) {
    EXPECT_TRUE(found.empty() || found.rbegin()->first < snapshot.key());
    found.emplace(snapshot.key(), snapshot.value());
  }
  EXPECT_TRUE(snapshot.status().has_value());
  return found;
}

Contents numbered(int count, const std::string& value) {
  Contents rows;
  for (int i = 0; i < count; ++i) rows[std::to_string(i)] = value;
  return rows;
}

class AnyBackend : public testing::TestWithParam<StorageKind> {
 protected:
  void SetUp() override {
    const auto opened = reopen(OpenMode::Create);
    ASSERT_TRUE(opened) << opened.error().text;
  }
  BackendResult<> reopen(OpenMode mode) {
    backend_.reset();
    auto opened = open_backend(GetParam(), path_, mode, [](const Failure& it) { ADD_FAILURE() << it.what; });
    if (!opened) return std::unexpected(opened.error());
    backend_ = *std::move(opened);
    return {};
  }
  void put(const Contents& rows) {
    const auto batch = backend_->batch(0);
    for (const auto& [key, value] : rows) batch->put(key, value);
    const auto committed = batch->commit();
    ASSERT_TRUE(committed) << committed.error().text;
  }
  BackendResult<> verify() {
    return backend_->verify([] { return true; });
  }
  Contents files() const {
    Contents found;
    for (const auto& file : std::filesystem::directory_iterator(path_)) {
      std::ifstream stream(file.path());
      found[file.path()].assign(std::istreambuf_iterator<char>(stream), {});
    }
    return found;
  }

  TemporaryFolder folder_;
  std::string path_ = folder_ / "rows ?%41#";
  std::unique_ptr<Backend> backend_;
};

class DiskBackend : public AnyBackend {};

class SqliteFiles : public AnyBackend {
 protected:
  static bool is_corrupt(const BackendResult<>& result) {
    return !result && result.error().kind == BackendError::Kind::Corrupt;
  }
  static void overwrite(const std::string& path, std::size_t at, const std::string& bytes) {
    std::fstream(path).seekp(static_cast<std::streamoff>(at)) << bytes;
  }
  std::string file_ = path_ + "/rows.sqlite";
};

std::string backend_name(const testing::TestParamInfo<StorageKind>& info) {
  return std::string(storage_name(info.param));
}
using enum StorageKind;
INSTANTIATE_TEST_SUITE_P(, AnyBackend, testing::Values(RocksDb, Sqlite, Memory), backend_name);
INSTANTIATE_TEST_SUITE_P(, DiskBackend, testing::Values(RocksDb, Sqlite), backend_name);
INSTANTIATE_TEST_SUITE_P(, SqliteFiles, testing::Values(Sqlite), backend_name);

TEST_P(AnyBackend, RandomBatchesAndSnapshotsMatchAMap) {
  std::mt19937 random(1);
  const auto any_key = [&] {
    std::string key(1 + random() % 3, '\0');
    for (char& byte : key) byte = "\0a\x80\xff"[random() % 4];
    return key;
  };
  Contents model;
  std::deque<std::pair<std::unique_ptr<Backend::Snapshot>, Contents>> snapshots;
  for (int round = 0; round < 80; ++round) {
    if (round % 20 < 10) snapshots.emplace_back(backend_->snapshot(), model);
    const auto batch = backend_->batch(0);
    for (auto count = random() % 30; count > 0; --count) {
      const std::string key = any_key();
      if (const auto choice = random() % 20; choice > 4) {
        batch->put(key, model[key] = std::string(random() % 4 * (random() % 4000), static_cast<char>(round)));
      } else if (choice > 0) {
        batch->erase(key);
        model.erase(key);
      } else if (const std::string end = any_key(); key < end) {
        batch->erase_range(key, end);
        model.erase(model.lower_bound(key), model.lower_bound(end));
      }
    }
    ASSERT_TRUE(batch->commit());
    ASSERT_TRUE(round % 16 != 0 || backend_->flush());
    const std::string key = any_key();
    const auto value_in = [&](const Contents& it) {
      return it.contains(key) ? std::optional(it.at(key)) : std::nullopt;
    };
    ASSERT_EQ(backend_->get(key).value(), value_in(model));
    ASSERT_EQ(scan(*backend_->snapshot()), model);
    for (const auto& [snapshot, then] : snapshots) {
      ASSERT_EQ(snapshot->get(key).value(), value_in(then));
      ASSERT_EQ(scan(*snapshot, key), Contents(then.lower_bound(key), then.end()));
    }
    ASSERT_TRUE(verify());
    if (!snapshots.empty() && round % 20 > 2) snapshots.pop_front();
  }
  if (GetParam() == Memory) return;
  ASSERT_TRUE(backend_->flush());
  ASSERT_TRUE(reopen(OpenMode::MustExist));
  EXPECT_EQ(scan(*backend_->snapshot()), model);
}

TEST_P(AnyBackend, AnUncommittedBatchChangesNothing) {
  backend_->batch(0)->put("a", "1");
  const Contents large{{"b", std::string(3U << 20U, 'x')}};
  put(large);
  EXPECT_TRUE(scan(*backend_->snapshot()) == large);
}

TEST_P(AnyBackend, ConcurrentReadersSeeWholeBatches) {
  put(numbered(20, "0"));
  std::atomic<int> committed = 0;
  const auto read = [&](const std::stop_token& stop) {
    do {
      const int least = committed;
      ASSERT_GE(std::stoi(backend_->get("7").value().value()), least);
      const Contents seen = scan(*backend_->snapshot());
      ASSERT_EQ(seen, numbered(20, seen.at("0")));
    } while (!stop.stop_requested());
  };
  const std::jthread first(read);
  const std::jthread second(read);
  for (; committed < 50; ++committed) put(numbered(20, std::to_string(committed + 1)));
}

TEST_P(DiskBackend, ACrashImageHasFlushedDataAndLookingChangesNoFile) {
  {
    // Keeps the batch in SQLite's write-ahead log.
    const auto snapshot = backend_->snapshot();
    put(numbered(500, "x"));
    ASSERT_TRUE(backend_->flush());
    std::filesystem::copy(path_, folder_ / "image");
  }
  path_ = folder_ / "image";
  for (int round = 0; round < 2; ++round) {
    backend_.reset();
    const Contents before = files();
    ASSERT_TRUE(reopen(OpenMode::Look));
    EXPECT_EQ(scan(*backend_->snapshot()), numbered(500, "x"));
    backend_.reset();
    EXPECT_TRUE(files() == before);
    ASSERT_TRUE(reopen(OpenMode::MustExist));
    EXPECT_EQ(scan(*backend_->snapshot()), numbered(500, "x"));
  }
}

TEST_P(DiskBackend, OpenModesAreEnforced) {
  EXPECT_FALSE(reopen(OpenMode::Create));
  std::filesystem::remove_all(path_);
  EXPECT_FALSE(reopen(OpenMode::MustExist));
  EXPECT_FALSE(reopen(OpenMode::Look));
}

TEST_P(SqliteFiles, ScrubAndOpenFindAFlippedBitInAnyPage) {
  put(numbered(10, std::string(5000, 'x')));
  const std::string intact = files().at(file_);
  for (std::size_t at = 0; at < intact.size(); at += at < 100 ? 1 : 1021) {
    overwrite(file_, at, {static_cast<char>(intact[at] ^ (1 << at % 8))});
    EXPECT_TRUE(is_corrupt(verify())) << at;
    const Contents before = files();
    EXPECT_TRUE(is_corrupt(reopen(OpenMode::MustExist))) << at;
    EXPECT_TRUE(files() == before) << at;
    overwrite(file_, at, {intact[at]});
    ASSERT_TRUE(reopen(OpenMode::MustExist));
  }
}

TEST_P(SqliteFiles, TruncationIsCorruption) {
  put(numbered(10, std::string(5000, 'x')));
  std::filesystem::resize_file(file_, std::filesystem::file_size(file_) - 4096);
  EXPECT_TRUE(is_corrupt(verify()));
  for (const unsigned size : {20000U, 4096U, 0U}) {
    std::filesystem::resize_file(file_, size);
    EXPECT_TRUE(is_corrupt(reopen(OpenMode::MustExist))) << size;
  }
}

TEST_P(SqliteFiles, OpenFindsALostPageWrite) {
  put(numbered(100, std::string(100, 'x')));
  const std::string old = files().at(file_);
  put(numbered(100, std::string(100, 'y')));
  const std::size_t page = old.find("xxxxxxxx", old.size() / 4 * 3) / 4096 * 4096;
  overwrite(file_, page, old.substr(page, 4096));
  EXPECT_TRUE(is_corrupt(reopen(OpenMode::MustExist)));
}

TEST_P(SqliteFiles, DeletingRowsFreesDiskSpace) {
  put(numbered(1000, std::string(5000, 'x')));
  const auto batch = backend_->batch(0);
  batch->erase_range("0", "a");
  ASSERT_TRUE(batch->commit());
  for (const auto& [name, bytes] : files()) EXPECT_LT(bytes.size(), 50'000U) << name;
}

}  // namespace
}  // namespace pawl::real
