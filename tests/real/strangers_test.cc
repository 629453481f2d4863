// Goal: what comes to the members' port and is no member of this very cluster changes nothing, keeps no
// member out, and is named. Method: real processes on loopback; the test speaks as a peer, too.

#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>

#include "core/wire/frame.h"
#include "real/disk/members_file.h"
#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

/// Nodes go by names: the letter is their cluster, the digit their number in it.
class Strangers : public ::testing::Test {
 protected:
  std::uint16_t port(const std::string& what) {
    return ports_.contains(what) ? ports_[what] : ports_[what] = free_port();
  }
  std::string address(const std::string& what) { return "127.0.0.1:" + std::to_string(port(what)); }
  std::string members(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names)
      text += (text.empty() ? "" : ",") + name.substr(1) + "=" + address(name);
    return text;
  }
  void start(const std::string& name, std::vector<std::string> flags) {
    nodes_.erase(name);
    flags.insert(flags.end(), {"--data", folder_ / name, "--id", name.substr(1), "--resp",
                               address(name + " resp"), "--grpc", "off"});
    nodes_[name] = std::make_unique<PawldProcess>(flags, folder_ / ("log-" + std::to_string(++starts_)));
  }
  void start_cluster(const std::vector<std::string>& names) {
    for (const std::string& name : names) start(name, {"--members", members(names)});
  }
  std::string next(const std::string& name) {
    const std::string key = std::to_string(++keys_);
    std::string answer;
    EXPECT_TRUE(comes_true([&] {
      answer = RawClient(port(name + " resp")).ask({"SEQ.NEXT", "a", "CREATE", "KEY", key});
      return answer.starts_with(':');
    })) << nodes_.at(name)->log();
    return answer;
  }

  /// As the node itself would greet.
  std::string greeting_of(const std::string& name) {
    std::stringstream text;
    text << std::ifstream(folder_ / (name + "/members")).rdbuf();
    const KnownCluster known = read_members_file(text.str()).value();
    wire::Greeting greeting{};
    greeting.groups = known.groups;
    greeting.birth = {
        .from = known.self, .to = 0, .list = {NodeId{1}, NodeId{2}, NodeId{3}}, .record = known.record};
    greeting.life = 1;
    greeting.levels = {.supported = kSupportedLevel, .directory = kSupportedLevel};
    greeting.peer_address = address(name);
    return wire::encode_greeting({.cluster = ClusterId{1}, .sender = known.self.node}, greeting);
  }

  TemporaryFolder folder_;
  std::map<std::string, std::uint16_t> ports_;
  std::map<std::string, std::unique_ptr<PawldProcess>> nodes_;
  int starts_ = 0;
  int keys_ = 0;
};

TEST_F(Strangers, TheLeaderOfAnotherClusterWithTheSameNumbersIsNotFollowed) {
  start_cluster({"A1", "A2", "A3"});
  EXPECT_EQ(next("A3"), ":1");
  start_cluster({"B1", "B2", "B3"});
  for (int i = 1; i <= 20; ++i) EXPECT_EQ(next("B3"), ":" + std::to_string(i));
  // Somebody mistypes an address.
  nodes_.erase("B3");
  for (const std::string name : {"B1", "B2"}) start(name, {"--members", members({"B1", "B2", "A3"})});
  EXPECT_EQ(next("B1"), ":21");
  for (const std::string node : {"1", "2"})
    EXPECT_TRUE(nodes_["A3"]->log_comes_to_hold("the peer is node " + node + " of another cluster"))
        << nodes_["A3"]->log();
  // It is as good a member of its own cluster as before.
  nodes_.erase("A1");
  EXPECT_EQ(next("A3"), ":2");
}

TEST_F(Strangers, WhoBeganAloneInTheSeatOfAMemberWaitsAndDoesAsItIsTold) {
  start_cluster({"A1", "A2", "A3"});
  EXPECT_EQ(next("A1"), ":1");
  nodes_.erase("A3");
  start("B3", {"--alone", "--peer", address("A3")});
  EXPECT_TRUE(nodes_["B3"]->log_comes_to_hold("restart the empty nodes with --join")) << nodes_["B3"]->log();
  EXPECT_FALSE(RawClient(port("B3 resp")).ask({"SEQ.NEXT", "a", "CREATE"}).starts_with(':'));
  nodes_.erase("B3");
  start("C3", {"--peer", address("A3"), "--join", address("A1")});
  EXPECT_EQ(next("C3"), ":2");
}

TEST_F(Strangers, ANewMachineWithANumberThatIsTakenCutsNobodyOff) {
  start_cluster({"A1", "A2", "A3"});
  EXPECT_EQ(next("A1"), ":1");
  start("B2", {"--peer", address("B2"), "--join", address("A1") + "," + address("A3")});
  for (const std::string name : {"A1", "A3"})
    EXPECT_TRUE(nodes_[name]->log_comes_to_hold("member's ID at a different address peer=2"))
        << nodes_[name]->log();
  // Nothing goes without the true one now.
  nodes_.erase("A3");
  EXPECT_EQ(next("A1"), ":2");
}

TEST_F(Strangers, WhoIsAloneGoesOnWhereAnotherNodeIsLookedFor) {
  start_cluster({"A1", "A2", "A3"});
  EXPECT_EQ(next("A1"), ":1");
  nodes_.erase("A3");
  start("B1", {"--alone", "--peer", address("A3")});
  EXPECT_TRUE(nodes_["B1"]->log_comes_to_hold("the peer is node 2 of another cluster"))
      << nodes_["B1"]->log();
  EXPECT_EQ(next("B1"), ":1");
}

TEST_F(Strangers, ConnectionsThatStandIdleKeepNoMemberOut) {
  start_cluster({"A1", "A2", "A3"});
  EXPECT_EQ(next("A1"), ":1");
  nodes_.erase("A3");
  for (const std::string& said : {std::string(), greeting_of("A3")}) {
    nodes_.erase("A2");
    std::vector<std::unique_ptr<RawClient>> idle;
    for (int i = 0; i < 100; ++i) {
      idle.push_back(std::make_unique<RawClient>(port("A1")));
      idle.back()->send(said);
      // A turn of its loop, in which it reads that.
      RawClient(port("A1 resp")).ask({"ECHO", "x"});
    }
    start("A2", {});
    EXPECT_EQ(next("A2"), said.empty() ? ":2" : ":3");
  }
  EXPECT_TRUE(nodes_["A1"]->log_comes_to_hold("this peer has too many connections")) << nodes_["A1"]->log();
}

}  // namespace
}  // namespace pawl::real
