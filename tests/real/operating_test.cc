// Goal: what docs/OPERATING.md says of growing, shrinking, replacing and moving can be done with those
// commands while clients work, and no number is lost or handed out twice. Method: real processes on loopback,
// `pawl` as people call it, and Redis clients that repeat each request under its key until it is answered.

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

struct Said {
  int exit_code = -1;
  std::string text;
};

class Operating : public ::testing::Test {
 protected:
  ~Operating() override {
    has_failed_ = true;
    stop_clients();
  }

  static std::string at(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }
  std::string peer(int id) { return at(port_of("peer", id)); }
  /// The node gets another machine.
  void move(int id) { ports_["peer" + std::to_string(id)] = free_port(); }

  void start(int id, const std::vector<std::string>& more) {
    const std::string name = std::to_string(id);
    std::vector<std::string> flags{"--id",   name,
                                   "--data", folder_of(id),
                                   "--peer", peer(id),
                                   "--grpc", at(port_of("grpc", id)),
                                   "--resp", at(port_of("resp", id))};
    flags.insert(flags.end(), more.begin(), more.end());
    nodes_[id] = std::make_unique<PawldProcess>(flags, folder_ / ("log-" + name));
  }
  void stop(int id) {
    nodes_.at(id)->send_signal(SIGTERM);
    nodes_.at(id)->wait();
  }

  /// What `pawl` says to a line of words; `id` is the node that it knows.
  Said pawl(int id, const std::string& words) {
    const std::string patience = words.starts_with("--timeout") ? "" : "--timeout 60 ";
    return say(std::string(PAWL_BIN_DIR) + "/pawl --endpoints " + at(port_of("grpc", id)) + " " + patience +
               words);
  }
  static Said say(const std::string& line) {
    Said said;
    std::FILE* pipe = ::popen((line + " 2>&1").c_str(), "r");
    if (pipe == nullptr) return said;
    std::array<char, 4096> bytes{};
    while (const std::size_t count = std::fread(bytes.data(), 1, bytes.size(), pipe))
      said.text.append(bytes.data(), count);
    const int status = ::pclose(pipe);
    said.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    return said;
  }
  void expect(int id, const std::string& words, int exit_code, const std::string& part) {
    const Said said = pawl(id, words);
    EXPECT_EQ(said.exit_code, exit_code) << words << "\n" << said.text << logs();
    EXPECT_NE(said.text.find(part), std::string::npos) << words << "\n" << said.text << logs();
  }

  std::string folder_of(int id) const { return folder_ / ("node-" + std::to_string(id)); }
  static void flip(const std::string& path, std::streamoff at) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    char byte = 0;
    file.seekg(at).get(byte);
    file.seekp(at).put(static_cast<char>(byte ^ 4));
  }
  void expect_recovery(const std::string& words, int exit_code, const std::string& part) {
    const Said said = say(std::string(PAWL_BIN_DIR) + "/pawld recover " + words);
    EXPECT_EQ(said.exit_code, exit_code) << words << "\n" << said.text;
    EXPECT_NE(said.text.find(part), std::string::npos) << words << "\n" << said.text;
  }

  /// Each has one request under way, and asks another node when one does not answer.
  void start_clients(int count) {
    for (int client = 0; client < count; ++client) {
      const std::vector<std::uint16_t> ports{port_of("resp", 1), port_of("resp", 2), port_of("resp", 3),
                                             port_of("resp", 4)};
      clients_.emplace_back([this, client, ports] { work(client, ports); });
    }
  }
  void stop_clients() {
    is_over_ = true;
    for (std::thread& client : clients_) client.join();
    clients_.clear();
  }
  std::size_t count_of_numbers() {
    const std::lock_guard lock(mutex_);
    return numbers_.size();
  }
  void wait_for_more() {
    const std::size_t before = count_of_numbers();
    EXPECT_TRUE(comes_true([&] { return count_of_numbers() > before + 100; })) << logs();
  }
  /// A number for each key that was answered, and every number once.
  void expect_each_number_once() {
    std::ranges::sort(numbers_);
    for (std::size_t i = 0; i < numbers_.size(); ++i) {
      ASSERT_EQ(numbers_[i], static_cast<std::int64_t>(i) + 1) << "of " << numbers_.size() << logs();
    }
  }

  std::string logs() const {
    std::string all = "\n";
    for (const auto& [id, node] : nodes_) all += node->log() + "\n";
    return all;
  }

  std::map<int, std::unique_ptr<PawldProcess>> nodes_;

 private:
  std::uint16_t port_of(const std::string& kind, int id) {
    const auto [place, is_new] = ports_.try_emplace(kind + std::to_string(id), std::uint16_t{0});
    if (is_new) place->second = free_port();
    return place->second;
  }

  void work(int client, const std::vector<std::uint16_t>& ports) {
    std::size_t node = 0;
    std::unique_ptr<RawClient> connection;
    for (int i = 0; !is_over_; ++i) {
      const std::string key = "client-" + std::to_string(client) + "-" + std::to_string(i);
      std::string answer;
      // Once asked, a request is asked until it is answered: else its number would seem lost.
      while (!answer.starts_with(':')) {
        if (has_failed_) return;
        if (!connection || !connection->is_connected()) {
          connection = std::make_unique<RawClient>(ports[node++ % ports.size()]);
          if (!connection->is_connected()) continue;
        }
        answer = connection->ask({"SEQ.NEXT", "orders", "CREATE", "KEY", key});
        if (!answer.starts_with(':')) {
          connection.reset();
          std::this_thread::sleep_for(std::chrono::milliseconds(5));
        }
      }
      const std::lock_guard lock(mutex_);
      numbers_.push_back(std::stoll(answer.substr(1)));
    }
  }

  TemporaryFolder folder_;
  std::map<std::string, std::uint16_t> ports_;
  std::atomic<bool> is_over_ = false;
  /// Then nobody may be left to answer.
  std::atomic<bool> has_failed_ = false;
  std::vector<std::thread> clients_;
  std::mutex mutex_;
  std::vector<std::int64_t> numbers_;
};

TEST_F(Operating, AClusterGrowsMovesAndShrinksUnderLoad) {
  start(1, {"--alone"});
  start_clients(4);
  wait_for_more();

  // From one to three.
  start(2, {"--join", peer(1)});
  expect(1, "member add 2", 0, "node 2 is a member and has the log");
  start(3, {"--join", peer(1) + "," + peer(2)});
  expect(1, "member add 3", 0, "node 3 is a member and votes");
  expect(2, "member promote 2", 0, "node 2 votes");
  wait_for_more();

  // Another machine takes the place of the first, which leads or not.
  expect(1, "leader transfer --to 1", 0, "node 1 leads");
  start(4, {"--join", peer(2)});
  expect(2, "member replace 1 4", 0, "node 4 votes in the place of node 1");
  EXPECT_EQ(nodes_[1]->wait(), 65) << logs();
  EXPECT_NE(nodes_[1]->log().find("node 1 was removed from its cluster"), std::string::npos) << logs();
  wait_for_more();
  // It stays away, also with its old folder.
  start(1, {});
  EXPECT_EQ(nodes_[1]->wait(), 65) << logs();

  // One moves.
  stop(3);
  move(3);
  start(3, {});
  expect(2, "member set-address 3 " + peer(3), 0, "node 3 is found at " + peer(3));
  expect(4, "leader transfer --to 3", 0, "node 3 leads");
  wait_for_more();

  // Back to one.
  expect(4, "member remove 3", 0, "node 3 is no member any more");
  expect(4, "member remove 2", 0, "node 2 is no member any more");
  EXPECT_EQ(nodes_[2]->wait(), 65) << logs();
  EXPECT_EQ(nodes_[3]->wait(), 65) << logs();
  wait_for_more();
  stop(4);
  start(4, {});
  wait_for_more();
  stop_clients();
  expect_each_number_once();
}

TEST_F(Operating, WhatCannotBeIsRefusedWithWhatToDo) {
  start(1, {"--alone"});
  expect(1, "member list", 0, peer(1));
  expect(1, "member remove 7", 1, "refused: node 7 is no member; the members are 1");
  expect(1, "member remove 1", 1, "node 1 is the last one that votes: replace it by another, or stop it");
  expect(1, "leader transfer", 1, "no other node votes");
  expect(1, "member promote 1", 0, "node 1 votes");
  expect(1, "--timeout 1 member add 2", 1, "node 2 is not there: start it with --id 2 --join");
  start(2, {"--join", peer(1)});
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("and is no member yet: `pawl member add 2` makes it one"))
      << logs();
  EXPECT_TRUE(
      comes_true([&] { return pawl(1, "member list").text.find("pawl member add 2") != std::string::npos; }));
  // A node that was never told of others cannot be made another cluster's.
  stop(1);
  start(1, {"--join", peer(2)});
  EXPECT_EQ(nodes_[1]->wait(), 65);
  EXPECT_NE(nodes_[1]->log().find("cannot join another"), std::string::npos) << logs();
  expect(1, "--timeout 1 member list", 69, "no node leads");
}

TEST_F(Operating, ADamagedFolderIsReplacedAsItsNodeSays) {
  const std::string members = "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3);
  for (const int id : {1, 2, 3}) start(id, {"--members", members});
  start_clients(2);
  wait_for_more();
  stop(2);
  flip(folder_of(2) + "/log/000001.segment", 3 * 4096 + 40);
  start(2, {});
  EXPECT_EQ(nodes_[2]->wait(), 74) << logs();
  EXPECT_NE(nodes_[2]->log().find("start this node with a new folder and --join"), std::string::npos)
      << logs();
  std::filesystem::rename(folder_of(2), folder_of(2) + "-damaged");
  start(2, {"--join", peer(1) + "," + peer(3)});
  expect(1, "member promote 2", 0, "node 2 votes");
  wait_for_more();
  stop_clients();
  expect_each_number_once();
}

TEST_F(Operating, WhereAPersonReadmitsAWipedNodeWaitsAndSaysForWhat) {
  const std::vector<std::string> flags{"--readmit", "manual", "--members",
                                       "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3)};
  for (const int id : {1, 2, 3}) start(id, flags);
  start_clients(2);
  wait_for_more();
  stop(2);
  std::filesystem::remove_all(folder_of(2));
  start(2, flags);
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("`pawl member remove 2` and `pawl member add 2`")) << logs();
  // By itself a leader would have taken it in after two election timeouts.
  EXPECT_FALSE(comes_true([&] { return logs().contains("1 learners"); }, std::chrono::seconds(3))) << logs();
  expect(1, "member remove 2", 0, "node 2");
  expect(1, "member add 2", 0, "node 2 is a member and votes");
  stop(3);
  wait_for_more();
  stop_clients();
  expect_each_number_once();
}

TEST_F(Operating, AClusterThatLostItsMajorityIsRecovered) {
  const std::string members = "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3);
  for (const int id : {1, 2, 3}) start(id, {"--members", members});
  start_clients(2);
  wait_for_more();
  stop_clients();
  expect(1, "inspect " + folder_of(1), 75, "another process uses the data folder");
  for (const int id : {1, 2, 3}) stop(id);
  const std::size_t numbers = count_of_numbers();

  // What a person sees of the folders that are left.
  expect(1, "inspect " + folder_of(2), 0, "sound: all of it was read and checked");
  expect(1, "inspect " + folder_of(2), 0, "member 3 at " + peer(3) + " votes");
  expect(1, "--format json inspect " + folder_of(2), 0, "\"sequences\":1");
  expect(1, "inspect /tmp", 65, "/tmp is no data folder of pawl");

  // Two of three hold all that was acknowledged; of one alone nobody knows.
  const std::string some = folder_of(2) + "-alone";
  const std::string all = folder_of(2) + "-new";
  expect_recovery("--into " + some + " " + folder_of(3), 0, "of the old cluster's voters 1, 2 are not here");
  expect_recovery("--into " + all + " " + folder_of(2) + " " + folder_of(3), 0,
                  "Nothing that was acknowledged is missing");
  expect_recovery("--into " + all + " " + folder_of(2), 65, "holds a node's data already");
  expect_recovery("--into " + folder_of(2) + "-other /tmp", 65, "is no data folder of pawl");
  expect_recovery(folder_of(2), 64, "it is not said where the new cluster is to be");

  std::filesystem::rename(folder_of(2), folder_of(2) + "-old");
  std::filesystem::rename(all, folder_of(2));
  start(2, {});
  expect(2, "next-sequence orders", 0, "next orders " + std::to_string(numbers + 1));
  start(4, {"--join", peer(2)});
  expect(2, "member add 4", 0, "node 4 is a member and has the log");
}

}  // namespace
}  // namespace pawl::real
