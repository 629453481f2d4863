// Goal: whatever a disk does to a bit of a cluster's logs, or to the length of a file, no node goes on with
// less than it promised: it starts with all of it, or says that its log is damaged. Method: three real nodes
// with a history (two leaders, entries that were overwritten, a log that was compacted), written by the
// journal that production runs; then every single bit of every file is flipped, and every file cut at every
// byte, one at a time, and the start is tried.

#include <gtest/gtest.h>

#include <iostream>
#include <string>
#include <vector>

#include "sim/pawl/log_files.h"
#include "tests/node/cluster.h"

namespace pawl::sim {
namespace {

constexpr std::uint64_t kSmallSegment = 3 * journal::kBlockBytes;

void take_numbers(node::Cluster& cluster, std::uint64_t leader, int count) {
  for (int i = 0; i < count; ++i) {
    (void)cluster.ask(leader, machine::Request{std::nullopt, machine::SequenceReserve{
                                                                 "orders", 1, machine::OnMissing::Create}});
    cluster.settle();
  }
}

/// All nodes' logs as files.
std::vector<LogFiles> logs_of_three_nodes() {
  node::Options options;
  options.raft.compaction_keep = 4;
  node::Cluster cluster(3, options);
  const std::uint64_t first = cluster.elect();
  take_numbers(cluster, first, 4);
  // What the first leader takes while nobody hears it is overwritten later.
  cluster.cut(first);
  take_numbers(cluster, first, 2);
  const std::uint64_t second = cluster.elect();
  EXPECT_NE(first, second);
  take_numbers(cluster, second, 2);
  cluster.heal();
  cluster.pass(milliseconds(200));
  for (std::uint64_t id = 1; id <= 3; ++id)
    cluster.step(id, node::RowsPersisted{cluster.node(id).status().applied});
  take_numbers(cluster, second, 2);
  cluster.pass(milliseconds(100));

  std::vector<LogFiles> logs;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    EXPECT_EQ(cluster.node(id).status().applied, cluster.node(second).status().applied);
    EXPECT_GT(cluster.node(id).status().raft.base.index, LogIndex{0});
    LogFiles& log = logs.emplace_back(raft::HardState{}, raft::LogPosition{}, kSmallSegment);
    for (const node::Persist& write : cluster.written(id)) log.write(write.log);
  }
  return logs;
}

struct Starts {
  std::uint64_t refused = 0;
  std::uint64_t whole = 0;
};

/// Starts from files of which one is not as it was: whole or refused, nothing in between.
void try_start(const LogFiles::Files& files, const journal::Recovered& sound, Starts& starts) {
  const auto found = LogFiles::read(files, kSmallSegment);
  if (!found) {
    ++starts.refused;
    return;
  }
  ++starts.whole;
  ASSERT_EQ(found->logs, sound.logs);
  ASSERT_EQ(found->last, sound.last);
  ASSERT_TRUE(found->torn.empty());
}

TEST(WholeFiles, NoFlippedBitTakesAnythingAway) {
  Starts starts;
  for (const LogFiles& log : logs_of_three_nodes()) {
    const auto sound = LogFiles::read(log.files(), kSmallSegment);
    ASSERT_TRUE(sound.has_value()) << sound.error().what;
    ASSERT_GT(sound->logs.at(kFirstGroup).entries.size(), 1U);
    LogFiles::Files files = log.files();
    for (auto& [id, file] : files) {
      for (std::uint64_t bit = 0; bit < file.size() * 8; ++bit) {
        const char whole = file[bit / 8];
        file[bit / 8] = static_cast<char>(whole ^ static_cast<char>(1U << (bit % 8)));
        try_start(files, *sound, starts);
        ASSERT_FALSE(HasFatalFailure()) << "segment " << id.value << ", bit " << bit;
        file[bit / 8] = whole;
      }
    }
  }
  std::cout << starts.refused << " starts refused, " << starts.whole << " with all there was\n";
  EXPECT_GT(starts.refused, 100'000U);
  EXPECT_GT(starts.whole, 100'000U);
}

TEST(WholeFiles, NoShorterFileTakesAnythingAway) {
  Starts starts;
  for (const LogFiles& log : logs_of_three_nodes()) {
    const auto sound = LogFiles::read(log.files(), kSmallSegment);
    ASSERT_TRUE(sound.has_value()) << sound.error().what;
    LogFiles::Files files = log.files();
    for (auto& [id, file] : files) {
      const std::string whole = file;
      for (std::size_t bytes = 0; bytes < whole.size(); ++bytes) {
        file.assign(whole, 0, bytes);
        try_start(files, *sound, starts);
        ASSERT_FALSE(HasFatalFailure()) << "segment " << id.value << " of " << bytes << " bytes";
      }
      file = whole;
    }
  }
  std::cout << starts.refused << " starts refused, " << starts.whole << " with all there was\n";
  EXPECT_GT(starts.refused, 10'000U);
}

}  // namespace
}  // namespace pawl::sim
