// Goal: three real nodes serve one sequence: whoever is asked, the numbers neither repeat nor miss; a leader
// that is killed is replaced, one that is told to leave hands over first; strangers and nodes of other
// clusters are kept out. Method: real processes on loopback, Redis clients.

#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <memory>
#include <set>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

std::size_t count_of(const std::string& part, const std::string& text) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

class Cluster : public ::testing::Test {
 protected:
  static constexpr int kNodes = 3;

  void SetUp() override {
    for (int i = 0; i < kNodes; ++i) {
      peer_ports_.push_back(free_port());
      resp_ports_.push_back(free_port());
    }
    nodes_.resize(kNodes);
    for (int i = 0; i < kNodes; ++i) start(i);
    ASSERT_TRUE(comes_true([&] { return leader() >= 0; })) << logs();
  }

  std::string members() const {
    std::string text;
    for (int i = 0; i < kNodes; ++i) {
      text +=
          (i > 0 ? "," : "") + std::to_string(i + 1) + "=127.0.0.1:" + std::to_string(peer_ports_[index(i)]);
    }
    return text;
  }
  void start(int i, const std::vector<std::string>& more = {}) {
    std::vector<std::string> flags{"--data",    folder_ / ("node-" + std::to_string(i + 1)),
                                   "--id",      std::to_string(i + 1),
                                   "--resp",    "127.0.0.1:" + std::to_string(resp_ports_[index(i)]),
                                   "--grpc",    "off",
                                   "--groups",  "1",
                                   "--members", members()};
    flags.insert(flags.end(), more.begin(), more.end());
    // The tests ask who leads and then act on it. A pause of a busy machine must not elect another node.
    if (!std::ranges::count(flags, "--election-ms")) flags.insert(flags.end(), {"--election-ms", "1500"});
    nodes_[index(i)] = std::make_unique<PawldProcess>(flags, folder_ / ("log-" + std::to_string(i + 1)));
  }
  std::string info(int i) const {
    RawClient client(resp_ports_[index(i)]);
    return client.is_connected() ? client.ask({"INFO"}) : "";
  }
  /// The term that a node is in, as it says itself.
  std::string term(int i) const {
    const std::string text = info(i);
    const std::size_t at = text.find("term:") + 5;
    return text.substr(at, text.find('\r', at) - at);
  }
  /// Who leads a term that no other claims; -1 if nobody.
  int leader() const {
    for (int i = 0; i < kNodes; ++i) {
      if (info(i).find("role:master") != std::string::npos) return i;
    }
    return -1;
  }
  /// The next number, asked for with one key until it comes: whatever happens on the way, it is handed out
  /// once.
  std::string increment(int i, const std::string& name) {
    const std::string key = "key-" + std::to_string(++keys_);
    std::string answer;
    EXPECT_TRUE(comes_true([&] {
      RawClient client(resp_ports_[index(i)]);
      answer = client.is_connected() ? client.ask({"SEQ.NEXT", name, "CREATE", "KEY", key}) : "";
      return answer.starts_with(':');
    })) << answer
        << logs();
    return answer;
  }
  std::string logs() const {
    std::string all;
    for (const auto& node : nodes_) all += node->log() + "\n";
    return all;
  }
  static std::size_t index(int i) { return static_cast<std::size_t>(i); }

  int keys_ = 0;
  TemporaryFolder folder_;
  std::vector<std::uint16_t> peer_ports_;
  std::vector<std::uint16_t> resp_ports_;
  std::vector<std::unique_ptr<PawldProcess>> nodes_;
};

TEST_F(Cluster, EveryNodeServes) {
  for (int i = 0; i < 30; ++i) EXPECT_EQ(increment(i % kNodes, "a"), ":" + std::to_string(i + 1));
  for (int i = 0; i < kNodes; ++i) {
    RawClient client(resp_ports_[index(i)]);
    EXPECT_EQ(client.ask({"GET", "a"}), "30");
    EXPECT_EQ(client.ask({"GET", "b"}), "$-1");
  }
}

TEST_F(Cluster, RedirectsWhoeverAskedForIt) {
  const int leads = leader();
  const int follows = (leads + 1) % kNodes;
  RawClient client(resp_ports_[index(follows)]);
  EXPECT_EQ(client.ask({"SEQ.REDIRECT", "ON"}), "+OK");
  // 15495 is Redis's slot of "a".
  const std::string moved = "-MOVED 15495 127.0.0.1:" + std::to_string(resp_ports_[index(leads)]);
  EXPECT_EQ(client.ask({"INCR", "a"}), moved);
  EXPECT_EQ(client.ask({"GET", "a"}), moved);
  EXPECT_EQ(client.ask({"SEQ.NEXT", "a"}), moved);
  EXPECT_EQ(client.ask({"SEQ.REDIRECT", "OFF"}), "+OK");
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
  // A node may do so for all who say nothing.
  nodes_[index(follows)]->send_signal(SIGTERM);
  ASSERT_EQ(nodes_[index(follows)]->wait(), 0) << logs();
  start(follows, {"--resp-mode", "cluster"});
  EXPECT_TRUE(comes_true([&] {
    RawClient plain(resp_ports_[index(follows)]);
    return plain.is_connected() && plain.ask({"INCR", "a"}).starts_with("-MOVED 15495 ");
  }));
  // Where nobody leads there is nowhere to go: clients in cluster mode ask again after this answer.
  for (int i = 0; i < kNodes; ++i)
    if (i != follows) nodes_[index(i)]->send_signal(SIGKILL);
  RawClient left(resp_ports_[index(follows)]);
  EXPECT_TRUE(comes_true([&] { return left.ask({"INCR", "a"}).starts_with("-CLUSTERDOWN "); })) << logs();
}

TEST_F(Cluster, ClientsInClusterAndInSentinelModeFindTheLeader) {
  // Where a client of either mode is sent, by a node that may be a follower.
  const auto master = [&](int i) {
    RawClient client(resp_ports_[index(i)]);
    if (!client.is_connected() || !client.send(command_bytes({"SENTINEL", "get-master-addr-by-name", "x"})))
      return std::string();
    std::string port;
    if (client.line() != "*2") return port;
    // Two bulk strings, the host and the port, each behind its length.
    for (int line = 0; line < 4; ++line) port = client.line();
    return port;
  };
  const auto slots = [&](int i) {
    RawClient client(resp_ports_[index(i)]);
    return client.is_connected() ? client.ask({"CLUSTER", "NODES"}) : "";
  };
  const int old_leader = leader();
  const int follower = (old_leader + 1) % kNodes;
  EXPECT_TRUE(comes_true([&] { return master(follower) == std::to_string(resp_ports_[index(old_leader)]); }));
  const std::string owner = "127.0.0.1:" + std::to_string(resp_ports_[index(old_leader)]);
  EXPECT_TRUE(comes_true([&] {
    const std::string text = slots(follower);
    const std::size_t at = text.find(owner);
    return at != std::string::npos && text.substr(at, text.find('\n', at) - at).ends_with(" 0-16383");
  })) << slots(follower);
  nodes_[index(old_leader)]->send_signal(SIGKILL);
  EXPECT_TRUE(comes_true([&] {
    const std::string port = master(follower);
    return !port.empty() && port != std::to_string(resp_ports_[index(old_leader)]);
  })) << slots(follower);
}

TEST_F(Cluster, ALeaderWhoseDiskFailsHandsOverAndStops) {
  // Each takes a block of 4 KiB in the log's file.
  for (int i = 0; i < 40; ++i) EXPECT_EQ(increment(i % kNodes, "a"), ":" + std::to_string(i + 1));
  const int old_leader = leader();
  ASSERT_GE(old_leader, 0);
  nodes_[index(old_leader)]->fail_writes_beyond(64U << 10U);
  EXPECT_EQ(increment((old_leader + 1) % kNodes, "a"), ":41");
  EXPECT_EQ(nodes_[index(old_leader)]->wait(), 74) << logs();
  EXPECT_NE(nodes_[index(old_leader)]->log().find("transferring leadership group=0 term="), std::string::npos)
      << logs();
  EXPECT_EQ(increment((old_leader + 1) % kNodes, "a"), ":42");
  start(old_leader);
  EXPECT_EQ(increment(old_leader, "a"), ":43");
}

TEST_F(Cluster, ANodeWithDamagedRowsGoesOnWithThoseOfAnother) {
  RawClient client(resp_ports_[0]);
  const std::string name(1000, 'n');
  for (int i = 1; i <= 300; ++i) {
    (void)client.ask({"INCR", name});
    EXPECT_EQ(client.ask({"INCR", "a"}), ":" + std::to_string(i));
  }
  const auto rows = [&](int i) { return folder_ / ("node-" + std::to_string(i + 1) + "/rows"); };
  for (const int i : {0, 1}) {
    nodes_[index(i)]->send_signal(SIGTERM);
    EXPECT_EQ(nodes_[index(i)]->wait(), 0) << logs();
  }
  // What real/disk/scrubber.cc says is to be done.
  std::filesystem::remove_all(rows(0));
  std::filesystem::copy(rows(1), rows(0), std::filesystem::copy_options::recursive);
  start(0);
  start(1);
  EXPECT_EQ(increment(0, "a"), ":301");
  nodes_[2]->send_signal(SIGKILL);
  EXPECT_EQ(increment(0, "a"), ":302");
}

TEST_F(Cluster, AKilledLeaderIsReplacedAndComesBack) {
  std::set<std::string> seen;
  for (int round = 0; round < 3; ++round) {
    const int old_leader = leader();
    ASSERT_GE(old_leader, 0);
    for (int i = 0; i < 20; ++i) EXPECT_TRUE(seen.insert(increment(i % kNodes, "a")).second);
    const std::string leads = "the leader disconnected group=0 leader=" + std::to_string(old_leader + 1) +
                              " term=" + term(old_leader);
    nodes_[index(old_leader)]->send_signal(SIGKILL);
    ASSERT_EQ(nodes_[index(old_leader)]->wait(), 128 + SIGKILL);
    // Its connections say that it is gone: nobody waits for an election timeout.
    EXPECT_TRUE(nodes_[index((old_leader + 1) % kNodes)]->log_comes_to_hold(leads)) << logs();
    EXPECT_TRUE(seen.insert(increment((old_leader + 1) % kNodes, "a")).second);
    start(old_leader);
    EXPECT_TRUE(seen.insert(increment(old_leader, "a")).second);
    ASSERT_TRUE(comes_true([&] { return leader() >= 0; }));
  }
  // 3 * 22 answers, none lost, none twice.
  EXPECT_EQ(seen.size(), 66U);
  EXPECT_TRUE(seen.contains(":1"));
  EXPECT_EQ(increment(0, "a"), ":67");
}

TEST_F(Cluster, ALeaderThatIsToldToLeaveHandsOver) {
  EXPECT_EQ(increment(0, "a"), ":1");
  const int old_leader = leader();
  nodes_[index(old_leader)]->send_signal(SIGTERM);
  EXPECT_EQ(nodes_[index(old_leader)]->wait(), 0) << logs();
  EXPECT_NE(nodes_[index(old_leader)]->log().find("transferring leadership group=0"), std::string::npos)
      << logs();
  EXPECT_EQ(increment((old_leader + 1) % kNodes, "a"), ":2");
}

TEST_F(Cluster, NoNumberIsLostOrRepeatedUnderAPipelineWhileTheLeaderDies) {
  // It waits for the next leader for two election timeouts: enough on the slowest machine.
  const int follower = (leader() + 1) % kNodes;
  nodes_[index(follower)].reset();
  start(follower, {"--election-ms", "3000", "--forward-ms", "20000"});
  EXPECT_EQ(increment(follower, "b"), ":1");
  int old_leader = -1;
  ASSERT_TRUE(comes_true([&] { return (old_leader = leader()) >= 0; })) << logs();
  RawClient client(resp_ports_[index(follower)]);
  std::string pipeline;
  for (int i = 0; i < 2000; ++i) pipeline += command_bytes({"INCR", "a"});
  ASSERT_TRUE(client.send(pipeline));
  nodes_[index(old_leader)]->send_signal(SIGKILL);
  for (int i = 1; i <= 2000; ++i) ASSERT_EQ(client.line(), ":" + std::to_string(i)) << logs();
}

TEST_F(Cluster, WhatAFollowerKeepsOfForwardedRequestsCountsAsWaiting) {
  const int silent = leader();
  ASSERT_GE(silent, 0);
  const int follower = (silent + 1) % kNodes;
  // Patient, so that it goes on forwarding; and nobody else can be elected.
  nodes_[index(follower)].reset();
  start(follower, {"--election-ms", "10000"});
  EXPECT_EQ(increment(follower, "a"), ":1");
  EXPECT_TRUE(info(follower).contains("waiting_bytes:0\r"));
  for (int i = 0; i < kNodes; ++i)
    if (i != follower) nodes_[index(i)]->send_signal(SIGSTOP);
  RawClient client(resp_ports_[index(follower)]);
  client.send("INCR a\r\n");
  EXPECT_TRUE(comes_true([&] { return !info(follower).contains("waiting_bytes:0\r"); })) << info(follower);
}

TEST_F(Cluster, AStrangersAndAnotherClustersFramesAreRefused) {
  // A node of another cluster that knows our addresses.
  const std::string other_port = std::to_string(free_port());
  PawldProcess other({"--data", folder_ / "other", "--id", "9", "--cluster", "2", "--resp", "off", "--grpc",
                      "off", "--members", "9=127.0.0.1:" + other_port + "," + members()},
                     folder_ / "log-other");
  EXPECT_TRUE(
      nodes_[0]->log_comes_to_hold("closed peer connection (repeats are not logged) remote=127.0.0.1"))
      << logs();
  EXPECT_TRUE(comes_true([&] { return count_of("rejected by peer", other.log()) >= 3; })) << other.log();
  // A node of this cluster that is no member.
  PawldProcess stranger({"--data", folder_ / "stranger", "--id", "8", "--peer", "127.0.0.1:0", "--resp",
                         "off", "--grpc", "off", "--members", "8=127.0.0.1:1," + members()},
                        folder_ / "log-stranger");
  EXPECT_TRUE(nodes_[0]->log_comes_to_hold("claims to be node 8, which is not one of the other members"))
      << logs();
  EXPECT_EQ(increment(0, "a"), ":1");
  // It tries again ever more slowly, and says so once.
  for (const std::string node : {"peer=1", "peer=2", "peer=3"}) {
    EXPECT_EQ(count_of("connected to peer " + node, other.log()), 1U) << other.log();
    EXPECT_EQ(count_of("rejected by peer: retrying (see the peer's log) " + node, other.log()), 1U)
        << other.log();
  }
}

TEST_F(Cluster, AFolderOfAnotherNodeOrClusterIsRefused) {
  const std::vector<std::string> rest{"--peer", "127.0.0.1:0", "--resp", "off", "--grpc", "off"};
  std::vector<std::string> flags{"--data", folder_ / "node-1", "--id", "5"};
  flags.insert(flags.end(), rest.begin(), rest.end());
  const Ended node = run_pawld(flags, folder_ / "refused-1");
  EXPECT_EQ(node.exit_code, 65);
  EXPECT_NE(node.log.find("belongs to node 1 of cluster 1; this is node 5 of cluster 1"), std::string::npos)
      << node.log;
  flags = {"--data", folder_ / "node-1", "--id", "1", "--cluster", "77"};
  flags.insert(flags.end(), rest.begin(), rest.end());
  const Ended cluster = run_pawld(flags, folder_ / "refused-2");
  EXPECT_EQ(cluster.exit_code, 65);
  EXPECT_NE(cluster.log.find("nothing was changed"), std::string::npos) << cluster.log;
}

}  // namespace
}  // namespace pawl::real
