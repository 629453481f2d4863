// Goal: a node that finds no room says so and harms nothing, at its first start, at a later one, and while it
// serves: changes are refused, everything else goes on, and it heals by itself. Method: a small tmpfs, which
// root may mount, and in a namespace of its own nearly everybody.

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

#include "real/disk/log_store.h"
#include "real/disk/row_store.h"
#include "real/disk/store.h"
#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/some_rows.h"
#include "tests/real/some_versions.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

constexpr const char* kMayNotMount =
    "no tmpfs can be mounted: run this as root, or where user namespaces are allowed (a container: "
    "SYS_ADMIN)";

/// Makes this process root of a user and mount namespace of its own, in which it may mount. Does nothing
/// where namespaces are not allowed.
void enter_own_namespace() {
  const std::string user = std::to_string(::getuid());
  const std::string group = std::to_string(::getgid());
  if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) return;
  std::ofstream("/proc/self/setgroups") << "deny";
  std::ofstream("/proc/self/uid_map") << "0 " << user << " 1";
  std::ofstream("/proc/self/gid_map") << "0 " << group << " 1";
}

/// A place whose room can be taken and given back.
class SmallDisk {
 public:
  explicit SmallDisk(std::string path) : path_(std::move(path)) {
    std::filesystem::create_directory(path_);
    is_mounted_ = mount();
    if (is_mounted_) return;
    enter_own_namespace();
    is_mounted_ = mount();
  }
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;
  ~SmallDisk() {
    if (is_mounted_) ::umount2(path_.c_str(), MNT_DETACH);
  }

  bool is_mounted() const { return is_mounted_; }
  void fill() {
    std::ofstream ballast(path_ + "/ballast", std::ios::binary);
    const std::string block(4096, 'x');
    while (ballast.write(block.data(), static_cast<std::streamsize>(block.size())).flush()) {
    }
  }
  void make_room() { std::filesystem::remove(path_ + "/ballast"); }

 private:
  bool mount() const { return ::mount("tmpfs", path_.c_str(), "tmpfs", 0, "size=256m") == 0; }

  std::string path_;
  bool is_mounted_ = false;
};

std::vector<std::string> flags(const std::string& data, std::uint16_t resp_port) {
  return {"--data", data,  "--peer", "127.0.0.1:0",
          "--grpc", "off", "--resp", "127.0.0.1:" + std::to_string(resp_port)};
}

TEST(DiskFull, AtTheFirstStartNothingIsLeftHalfDone) {
  const TemporaryFolder folder;
  SmallDisk disk(folder / "disk");
  ASSERT_TRUE(disk.is_mounted()) << kMayNotMount;
  disk.fill();
  const std::uint16_t port = free_port();
  const Ended full = run_pawld(flags(folder / "disk/d", port), folder / "log-1");
  EXPECT_EQ(full.exit_code, 73) << full.log;
  EXPECT_NE(full.log.find("No space left on device"), std::string::npos) << full.log;

  disk.make_room();
  PawldProcess node(flags(folder / "disk/d", port), folder / "log-2");
  ASSERT_TRUE(node.log_comes_to_hold("became leader")) << node.log();
  RawClient client(port);
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
}

TEST(DiskFull, AtALaterStartItServesWhatItCan) {
  const TemporaryFolder folder;
  SmallDisk disk(folder / "disk");
  ASSERT_TRUE(disk.is_mounted()) << kMayNotMount;
  const std::uint16_t port = free_port();
  {
    PawldProcess node(flags(folder / "disk/d", port), folder / "log-1");
    ASSERT_TRUE(node.log_comes_to_hold("became leader")) << node.log();
    RawClient client(port);
    for (int i = 1; i <= 100; ++i) EXPECT_EQ(client.ask({"INCR", "a"}), ":" + std::to_string(i));
    node.send_signal(SIGKILL);
    (void)node.wait();
  }
  disk.fill();
  {
    // What was put by is enough to read, and to wait for room.
    PawldProcess node(flags(folder / "disk/d", port), folder / "log-2");
    ASSERT_TRUE(node.log_comes_to_hold("disk full")) << node.log();
    RawClient client(port);
    EXPECT_EQ(client.ask({"GET", "a"}), "100");
    EXPECT_TRUE(client.ask({"INCR", "a"}).starts_with("-OVERLOADED nothing was changed"));
    disk.make_room();
    ASSERT_TRUE(node.log_comes_to_hold("disk space recovered")) << node.log();
    EXPECT_EQ(client.ask({"INCR", "a"}), ":101");
    node.send_signal(SIGKILL);
    (void)node.wait();
  }
  // Without it the node does not begin, and follows the advice that it prints.
  std::filesystem::remove(folder / "disk/d/reserve");
  disk.fill();
  const Ended full = run_pawld(flags(folder / "disk/d", port), folder / "log-3");
  EXPECT_EQ(full.exit_code, 74) << full.log;
  EXPECT_NE(full.log.find("No space left on device"), std::string::npos) << full.log;
  EXPECT_NE(full.log.find("free disk space and restart"), std::string::npos) << full.log;
  disk.make_room();
  PawldProcess node(flags(folder / "disk/d", port), folder / "log-4");
  ASSERT_TRUE(node.log_comes_to_hold("became leader")) << node.log();
  RawClient client(port);
  EXPECT_EQ(client.ask({"GET", "a"}), "101");
}

TEST(DiskFull, WhileItServesItRefusesChangesAndHealsByItself) {
  const TemporaryFolder folder;
  SmallDisk disk(folder / "disk");
  ASSERT_TRUE(disk.is_mounted()) << kMayNotMount;
  const std::uint16_t port = free_port();
  PawldProcess node(flags(folder / "disk/d", port), folder / "log");
  ASSERT_TRUE(node.log_comes_to_hold("became leader")) << node.log();
  ASSERT_TRUE(node.log_comes_to_hold("disk space low")) << node.log();
  RawClient client(port);
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
  disk.fill();
  int last = 1;
  std::string answer;
  while ((answer = client.ask({"INCR", "a"})).starts_with(':')) last = std::stoi(answer.substr(1));
  EXPECT_TRUE(answer.starts_with("-OVERLOADED nothing was changed: the leader's disk is full")) << answer;
  EXPECT_EQ(client.ask({"GET", "a"}), std::to_string(last));
  disk.make_room();
  ASSERT_TRUE(comes_true([&] { return client.ask({"INCR", "a"}) == ":" + std::to_string(last + 1); }));
  EXPECT_TRUE(node.is_running());
}

/// Takes the room, and gives it back when somebody has waited for it three times.
class RoomInAWhile {
 public:
  explicit RoomInAWhile(SmallDisk& disk) : disk_(disk) { disk_.fill(); }
  bool wait() {
    if (++waits_ == 3) disk_.make_room();
    return true;
  }
  int waits() const { return waits_; }

 private:
  SmallDisk& disk_;
  int waits_ = 0;
};

TEST(DiskFull, TheLogWaitsForRoomAndLosesNothing) {
  const TemporaryFolder folder;
  SmallDisk disk(folder / "disk");
  ASSERT_TRUE(disk.is_mounted()) << kMayNotMount;
  constexpr std::uint64_t kEntries = 50;
  {
    auto log = LogStore::create(folder / "disk");
    ASSERT_TRUE(log.has_value()) << log.error().what;
    RoomInAWhile room(disk);
    log->when_full([&] { return room.wait(); });
    // More than the segments that a new log has.
    const auto bytes = std::make_shared<const std::string>(1U << 20U, 'x');
    for (std::uint64_t i = 1; i <= kEntries; ++i) {
      std::vector<DiskWrite> writes(1);
      writes[0].hard = raft::HardState{Term{1}, NodeId{1}};
      writes[0].append.push_back({.position = {Term{1}, LogIndex{i}}, .bytes = bytes});
      ASSERT_TRUE(log->write(writes).has_value()) << i;
    }
    EXPECT_EQ(room.waits(), 3);
  }
  auto log = LogStore::open(folder / "disk");
  ASSERT_TRUE(log.has_value()) << log.error().what;
  EXPECT_GT(log->log_bytes(), kEntries << 20U);
}

class DiskFullRows : public testing::TestWithParam<StorageKind> {};
INSTANTIATE_TEST_SUITE_P(Backends, DiskFullRows, testing::Values(StorageKind::RocksDb, StorageKind::Sqlite));

TEST_P(DiskFullRows, TheRowsWaitForRoomAndLoseNothing) {
  const TemporaryFolder folder;
  SmallDisk disk(folder / "disk");
  ASSERT_TRUE(disk.is_mounted()) << kMayNotMount;
  const auto fails = [](const Failure& failure) { ADD_FAILURE() << failure.what; };
  const std::string path = folder / "disk/rows";
  const node::RowsWrite rows{
      .changes = {{machine::SequenceRowKey{"a"}, machine::Row{machine::Sequence{.name = "a"}}}},
      .applied = LogIndex{7},
      .applied_time = {},
      .entry_bytes = 0};
  {
    auto store = RowStore::open(path, OpenMode::Create, fails, GetParam());
    ASSERT_TRUE(store.has_value()) << store.error().what;
    disk.fill();
    store->add(rows);
    for (int i = 0; i < 3; ++i) {
      const auto flushed = store->flush();
      ASSERT_FALSE(flushed.has_value());
      EXPECT_TRUE(flushed.error().lacks_room) << flushed.error().what;
    }
    disk.make_room();
    // The database looks for room itself as well, and takes its time for it.
    ASSERT_TRUE(comes_true([&] { return store->flush().has_value(); }));
    // The log is compacted behind a flush, so a crash right after one must find its rows.
    for (const LogIndex applied : {LogIndex{8}, LogIndex{9}}) {
      store->add({.changes = {}, .applied = applied, .applied_time = {}});
      ASSERT_TRUE(store->flush());
      machine::StoredState found;
      EXPECT_EQ(RowStore::open(path, OpenMode::Look, fails, GetParam()).value().read(found)->index, applied);
    }
  }
  auto store = RowStore::open(path, OpenMode::MustExist, fails, GetParam());
  ASSERT_TRUE(store.has_value()) << store.error().what;
  machine::StoredState state;
  EXPECT_EQ(store->read(state)->index, LogIndex{9});
  EXPECT_EQ(state.sequences.count(), 1U);
}

TEST_P(DiskFullRows, BlocksOfVersionsKeepChangingWhileThereIsNoRoom) {
  const TemporaryFolder folder;
  SmallDisk disk(folder / "disk");
  ASSERT_TRUE(disk.is_mounted()) << kMayNotMount;
  const std::string path = folder / "disk/rows";
  {
    auto store = RowStore::open(path, OpenMode::Create, no_failure, GetParam()).value();
    store.add(version_write(revisions(1, 301)));
    ASSERT_TRUE(store.flush());
    disk.fill();
    for (std::uint64_t first = 1; first < 501; first += 100) {
      store.add(version_write(revisions(first + 300, first + 400), revisions(first, first + 100)));
      const auto flushed = store.flush();
      ASSERT_FALSE(flushed.has_value());
      EXPECT_TRUE(flushed.error().lacks_room) << flushed.error().what;
    }
    disk.make_room();
    ASSERT_TRUE(comes_true([&] { return store.flush().has_value(); }));
  }
  machine::StoredState state;
  ASSERT_TRUE(RowStore::open(path, OpenMode::MustExist, no_failure, GetParam()).value().read(state));
  EXPECT_EQ(revisions_in(state.store), revisions(501, 801));
}

}  // namespace
}  // namespace pawl::real
