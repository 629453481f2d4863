// Goal: rows are flushed as often as the documents say, also by a flush that gives way, and nobody else's
// priority suffers by it. Method: a writer on a real disk is told of entries that never were.

#include "real/disk/row_writer.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <future>
#include <thread>
#include <vector>

#include "real/base/give_way.h"
#include "tests/real/some_rows.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

int niceness() { return getpriority(PRIO_PROCESS, static_cast<id_t>(gettid())); }

TEST(GiveWay, IsOfOneThreadAndDoesNotAddUp) {
  const int usual = niceness();
  std::jthread([&] {
    give_way(Nice::Somewhat);
    give_way(Nice::Somewhat);
    EXPECT_EQ(niceness(), std::min(usual + 5, 19));
  }).join();
  EXPECT_EQ(niceness(), usual);
}

TEST(RowWriter, RowsThatChangeAgainAndAgainAreFlushedAThirdAsOften) {
  const TemporaryFolder folder;
  auto store = RowStore::open(folder / "rows", OpenMode::Create, no_failure).value();
  Room room(folder / ".", [](std::uint64_t) {});
  std::vector<std::uint64_t> flushed;
  RowWriter writer(
      store, room, [&](node::RowsPersisted it) { flushed.push_back(it.applied.value); }, no_failure);
  const auto niceness_of_writer = [&] {
    const auto said = std::make_shared<std::promise<int>>();
    std::future<int> heard = said->get_future();
    writer.perform([said](RowStore&) -> std::expected<void, Failure> {
      said->set_value(niceness());
      return {};
    });
    return heard.get();
  };
  for (std::uint64_t megabytes = 1; megabytes <= 60; ++megabytes) {
    machine::RowChanges changes;
    changes.add(machine::SequenceView{"a", {}, static_cast<std::int64_t>(megabytes), megabytes, 1});
    writer.write({std::move(changes), LogIndex{megabytes}, ClusterTime{7}, 1U << 20U}, 0);
    // The first may be taken together with the rows, and so be done before their flush.
    for (int twice = 0; twice < 2; ++twice) ASSERT_EQ(niceness_of_writer(), niceness());
  }
  EXPECT_EQ(flushed, (std::vector<std::uint64_t>{8, 32, 56}));
  EXPECT_EQ(store.backend().tables().size(), 3U);
}

TEST(RowWriter, ABacklogHoldsBackLargeWritesForLonger) {
  const TemporaryFolder folder;
  auto store = RowStore::open(folder / "rows", OpenMode::Create, no_failure).value();
  Room room(folder / ".", [](std::uint64_t) {});
  std::promise<void> is_blocked;
  std::promise<void> unblock;
  RowWriter writer(store, room, [](node::RowsPersisted) {}, no_failure);
  writer.perform([&](RowStore&) -> std::expected<void, Failure> {
    is_blocked.set_value();
    unblock.get_future().wait();
    return {};
  });
  is_blocked.get_future().wait();
  for (std::uint64_t write = 1; write <= 8; ++write)
    writer.write({{}, LogIndex{write}, ClusterTime{7}, 4U << 20U}, write);
  const auto began = std::chrono::steady_clock::now();
  writer.write({{}, LogIndex{9}, ClusterTime{7}, 1}, 9);
  EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::milliseconds(400));
  unblock.set_value();
}

}  // namespace
}  // namespace pawl::real
