// Goal: who the members are is what the folders know, not what a command line says: whichever flag is
// forgotten, wrong or another cluster's, and whichever folder is wiped, no number is handed out twice, and a
// node that cannot take part says why. Method: real processes on loopback, Redis clients.

#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <map>
#include <memory>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

using Ids = std::vector<int>;

class Membership : public ::testing::Test {
 protected:
  std::string members(const Ids& ids) {
    std::string text;
    for (const int id : ids)
      text += (text.empty() ? "" : ",") + std::to_string(id) + "=127.0.0.1:" + std::to_string(peer_port(id));
    return text;
  }
  std::uint16_t peer_port(int id) { return port_of(id); }
  std::uint16_t resp_port(int id) { return port_of(id + 100); }

  /// Starts a node with the folder that it always has.
  void start(int id, const std::vector<std::string>& more) {
    std::vector<std::string> flags{"--data", folder(id),
                                   "--id",   std::to_string(id),
                                   "--resp", "127.0.0.1:" + std::to_string(resp_port(id)),
                                   "--grpc", "off"};
    flags.insert(flags.end(), more.begin(), more.end());
    nodes_[id] = std::make_unique<PawldProcess>(flags, log_path(id));
  }
  /// The stories count the entries of one log; groups_test.cc and tests/campaigns/identity.py have several.
  void start_with(int id, const Ids& ids) { start(id, {"--members", members(ids), "--groups", "1"}); }
  void start_alone(int id) { start(id, {"--alone", "--peer", "127.0.0.1:" + std::to_string(peer_port(id))}); }
  void kill(int id) {
    nodes_.at(id)->send_signal(SIGKILL);
    nodes_.at(id)->wait();
  }
  /// With what it said: who waits for its words means those of the new life.
  void wipe(int id) {
    std::filesystem::remove_all(folder(id));
    std::filesystem::remove(log_path(id));
  }

  /// The next number, asked for at one node until it comes. Each call has a key of its own, so a number that
  /// was handed out twice was handed out to two.
  std::string next(int id) {
    const std::string key = "key-" + std::to_string(++keys_);
    std::string answer;
    EXPECT_TRUE(comes_true([&] {
      RawClient client(resp_port(id));
      answer = client.is_connected() ? client.ask({"SEQ.NEXT", "a", "CREATE", "KEY", key}) : "";
      return answer.starts_with(':');
    })) << answer
        << logs();
    return answer;
  }
  std::string ask(int id, const std::vector<std::string>& words) {
    // Another node's log may tell of it before it listens.
    EXPECT_TRUE(comes_true([&] { return RawClient(resp_port(id)).is_connected(); })) << logs();
    return RawClient(resp_port(id)).ask(words);
  }
  std::string logs() const {
    std::string all;
    for (const auto& [id, node] : nodes_) all += node->log() + "\n";
    return all;
  }
  /// Skips the bootstrap, which logs a membership change for the feature level.
  int times_said(int id, const std::string& words) const {
    const std::string log = nodes_.at(id)->log();
    int times = 0;
    for (auto at = log.find(words, log.find("learners=1")); at != std::string::npos;
         at = log.find(words, at + 1))
      ++times;
    return times;
  }
  std::string folder(int id) const { return folder_ / ("node-" + std::to_string(id)); }
  std::string log_path(int id) const { return folder_ / ("log-" + std::to_string(id)); }

  std::map<int, std::unique_ptr<PawldProcess>> nodes_;

 private:
  std::uint16_t port_of(int key) {
    const auto found = ports_.find(key);
    return found != ports_.end() ? found->second : ports_.emplace(key, free_port()).first->second;
  }

  int keys_ = 0;
  TemporaryFolder folder_;
  std::map<int, std::uint16_t> ports_;
};

TEST_F(Membership, ANewClusterWaitsUntilAllHaveMet) {
  start_with(1, {1, 2, 3});
  start_with(2, {1, 2, 3});
  EXPECT_TRUE(nodes_[1]->log_comes_to_hold("waiting for node 2 (not ready yet), node 3 (no contact yet)"))
      << logs();
  EXPECT_TRUE(ask(1, {"INCR", "a"}).starts_with("-NOTLEADER")) << logs();
  start_with(3, {1, 2, 3});
  EXPECT_EQ(next(1), ":1");
  // From now on any one may be away.
  kill(3);
  EXPECT_EQ(next(2), ":2");
}

TEST_F(Membership, AForgottenFlagChangesNothing) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(1), ":1");
  for (const int id : {1, 2, 3}) {
    kill(id);
    start(id, {});
  }
  EXPECT_EQ(next(1), ":2");
  EXPECT_EQ(next(2), ":3");
  EXPECT_EQ(next(3), ":4");
}

TEST_F(Membership, AWipedNodeWithTheFlagsOfALaterStartIsNoClusterOfItsOwn) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(2), ":1");
  kill(2);
  wipe(2);
  const std::string own = "127.0.0.1:" + std::to_string(peer_port(2));
  start(2, {"--peer", own});
  EXPECT_EQ(nodes_[2]->wait(), 65);
  EXPECT_TRUE(nodes_[2]->log().contains("use --join with the other members' addresses")) << logs();
  start(2, {"--peer", own, "--join", "127.0.0.1:" + std::to_string(peer_port(1))});
  EXPECT_EQ(next(2), ":2");
}

TEST_F(Membership, WhoIsAloneMayHaveAnyPort) {
  for (int i = 1; i <= 2; ++i) {
    start(1, {"--alone", "--peer", "127.0.0.1:0"});
    EXPECT_EQ(next(1), ":" + std::to_string(i));
    kill(1);
  }
}

TEST_F(Membership, OtherMembersThanTheFoldersAreRefused) {
  start_alone(1);
  EXPECT_EQ(next(1), ":1");
  kill(1);
  start_with(1, {1, 2, 3});
  EXPECT_EQ(nodes_[1]->wait(), 65);
  EXPECT_NE(nodes_[1]->log().find(
                "belongs to the single-node cluster of node 1, but --members lists 1, 2, 3: start the node "
                "without --members"),
            std::string::npos)
      << logs();
  // The new ones wait for it, and found nothing without it.
  start_with(2, {1, 2, 3});
  start_with(3, {1, 2, 3});
  EXPECT_TRUE(nodes_[3]->log_comes_to_hold("waiting for node 1 (no contact yet)")) << logs();
  EXPECT_TRUE(ask(2, {"INCR", "a"}).starts_with("-NOTLEADER")) << logs();
  // What the message says helps.
  start(1, {});
  EXPECT_EQ(next(1), ":2");
}

TEST_F(Membership, AFolderOfAnotherClusterIsRefused) {
  for (const int id : {3, 4, 5}) start_with(id, {3, 4, 5});
  EXPECT_EQ(next(3), ":1");
  kill(3);
  start_with(3, {1, 2, 3});
  EXPECT_EQ(nodes_[3]->wait(), 65);
  EXPECT_NE(nodes_[3]->log().find("belongs to a cluster whose members are 3, 4, 5"), std::string::npos)
      << logs();
  EXPECT_EQ(next(4), ":2");
}

TEST_F(Membership, WipedNodesNeverMakeThoseForgetWhoStillKnow) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  for (int i = 1; i <= 20; ++i) EXPECT_EQ(next(1), ":" + std::to_string(i));
  // Two of three have forgotten everything: nobody can take them in, and nothing is begun anew.
  for (const int id : {2, 3}) kill(id);
  for (const int id : {2, 3}) {
    wipe(id);
    start_with(id, {1, 2, 3});
    EXPECT_TRUE(
        nodes_[id]->log_comes_to_hold("knows a previous data directory of node " + std::to_string(id)))
        << logs();
  }
  EXPECT_TRUE(ask(2, {"INCR", "a"}).starts_with("-NOTLEADER")) << logs();
  kill(1);
  EXPECT_TRUE(ask(2, {"INCR", "a"}).starts_with("-NOTLEADER")) << logs();
  start(1, {});
  EXPECT_TRUE(nodes_[1]->log_comes_to_hold("connected to peer peer=2")) << logs();
  EXPECT_TRUE(ask(3, {"INCR", "a"}).starts_with("-NOTLEADER")) << logs();
}

/// Copies have files of their own, so that a copy is known for one.
void copy_folder(const std::string& from, const std::string& to) {
  std::filesystem::remove_all(to);
  std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
}

TEST_F(Membership, AnOldCopyOfAFolderNeverMakesThoseForgetWhoStillKnow) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(1), ":1");
  kill(2);
  copy_folder(folder(2), folder(2) + ".copy");
  start(2, {});
  EXPECT_EQ(next(2), ":2");
  // Only nodes 1 and 2 know of these.
  kill(3);
  for (int i = 3; i <= 20; ++i) EXPECT_EQ(next(1), ":" + std::to_string(i));
  kill(2);
  kill(1);
  copy_folder(folder(2) + ".copy", folder(2));
  std::filesystem::remove(log_path(2));
  start(2, {});
  start(3, {});
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("was moved or restored from a copy")) << logs();
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("may be an old copy group=0 waiting_for=1")) << logs();
  EXPECT_TRUE(ask(3, {"SEQ.NEXT", "a", "KEY", "too early"}).starts_with("-NOTLEADER")) << logs();
  start(1, {});
  EXPECT_EQ(next(3), ":21");
  EXPECT_EQ(next(2), ":22");
  // An answer through it may come before its own log is durable.
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("confirmed up to date")) << logs();
  kill(2);
  start(2, {});
  kill(1);
  EXPECT_EQ(next(2), ":23");
}

TEST_F(Membership, AnOldCopyTakesPartThoughAllWhomItKnewAreReplaced) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(1), ":1");
  kill(1);
  copy_folder(folder(1), folder(1) + ".copy");
  start(1, {});
  for (const int id : {2, 3}) {
    kill(id);
    wipe(id);
    start_with(id, {1, 2, 3});
    // It reads of earlier changes in the log, too; node 1 tells of each once.
    EXPECT_TRUE(comes_true([&] { return times_said(1, "voters=3 learners=0") >= 2 * (id - 1); })) << logs();
    EXPECT_EQ(next(id), ":" + std::to_string(id));
  }
  kill(1);
  wipe(1);
  copy_folder(folder(1) + ".copy", folder(1));
  start(1, {});
  EXPECT_TRUE(nodes_[1]->log_comes_to_hold("restore check complete")) << logs();
  EXPECT_EQ(next(1), ":4");
}

TEST_F(Membership, AQuestionOfAnEarlierProcessShutsNobodyOut) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(1), ":1");
  kill(2);
  // Node 1 hears two processes of node 2 at once, of which the first is gone.
  nodes_[1]->send_signal(SIGSTOP);
  for (int i = 0; i < 2; ++i) {
    std::filesystem::remove(log_path(2));
    start(2, {"--confirm", "always"});
    EXPECT_TRUE(nodes_[2]->log_comes_to_hold("waiting_for=1 ")) << logs();
    if (i == 0) kill(2);
  }
  nodes_[1]->send_signal(SIGCONT);
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("restore check complete")) << logs();
  EXPECT_EQ(next(2), ":2");
}

TEST_F(Membership, ACopyThatRunsElsewhereShutsNobodyOut) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(3), ":1");
  kill(3);
  std::filesystem::copy(folder(3), folder(4), std::filesystem::copy_options::recursive);
  start(3, {});
  EXPECT_EQ(next(3), ":2");
  const PawldProcess copy(
      {"--data", folder(4), "--id", "3", "--peer", "127.0.0.1:0", "--grpc", "off", "--resp", "off"},
      log_path(4));
  EXPECT_TRUE(nodes_[1]->log_comes_to_hold("give it its own --id peer=3")) << logs();
  kill(2);
  EXPECT_EQ(next(3), ":3");
  EXPECT_FALSE(logs().contains("replaced by another process")) << logs();
}

TEST_F(Membership, ACopyFromBeforeTheBirthThatCannotFollowSaysWhatHelps) {
  start_with(3, {1, 2, 3});
  ASSERT_TRUE(nodes_[3]->log_comes_to_hold("bootstrap requires all initial members")) << logs();
  kill(3);
  copy_folder(folder(3), folder(4));
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(2), ":1");
  // The founder's word alone makes nobody a member, and the only other witness is lost.
  kill(2);
  wipe(2);
  start_with(2, {1, 2, 3});
  EXPECT_TRUE(comes_true([&] { return times_said(2, "voters=3 learners=0") >= 2; })) << logs();
  kill(3);
  wipe(3);
  copy_folder(folder(4), folder(3));
  start_with(3, {1, 2, 3});
  EXPECT_TRUE(nodes_[3]->log_comes_to_hold("restart this node with an empty data directory")) << logs();
  kill(3);
  wipe(3);
  start_with(3, {1, 2, 3});
  EXPECT_EQ(next(3), ":2");
}

TEST_F(Membership, AnOperatorMayVouchForACopy) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  EXPECT_EQ(next(1), ":1");
  kill(3);
  kill(2);
  copy_folder(folder(2), folder(2) + ".copy");
  copy_folder(folder(2) + ".copy", folder(2));
  start(2, {});
  // Node 3 never comes again. What its log says is to be done, is done.
  EXPECT_TRUE(
      nodes_[2]->log_comes_to_hold("waiting_for=3 remedy=\"if no newer copy has ever run, restart with "
                                   "--confirm never"))
      << logs();
  kill(2);
  start(2, {"--confirm", "never"});
  EXPECT_EQ(next(2), ":2");
}

TEST_F(Membership, TwoMachinesWithOneNumberAreNamedBeforeAClusterBegins) {
  start_with(1, {1, 2, 3});
  start_with(3, {1, 2, 3});
  const std::string other = "1=127.0.0.1:" + std::to_string(peer_port(1)) +
                            ",2=127.0.0.1:" + std::to_string(peer_port(2)) +
                            ",3=127.0.0.1:" + std::to_string(peer_port(4));
  const std::vector<std::string> flags{"--data", folder(4), "--id", "3",      "--members",
                                       other,    "--resp",  "off",  "--grpc", "127.0.0.1:0"};
  nodes_[4] = std::make_unique<PawldProcess>(flags, log_path(4));
  EXPECT_TRUE(nodes_[1]->log_comes_to_hold("give it its own --id peer=3")) << logs();
}

TEST_F(Membership, AClusterMayMoveAsAWholeIfTheOperatorSaysSo) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  for (int i = 1; i <= 5; ++i) EXPECT_EQ(next(1), ":" + std::to_string(i));
  for (const int id : {1, 2, 3}) kill(id);
  for (const int id : {1, 2, 3}) {
    copy_folder(folder(id), folder(id) + ".copy");
    copy_folder(folder(id) + ".copy", folder(id));
    start(id, {});
  }
  EXPECT_TRUE(nodes_[2]->log_comes_to_hold("voting suspended until an operator decides")) << logs();
  for (const int id : {1, 2, 3}) kill(id);
  for (const int id : {1, 2, 3}) start(id, {"--confirm", "never"});
  EXPECT_EQ(next(2), ":6");
}

TEST_F(Membership, AWipedNodeIsTakenInAgain) {
  for (const int id : {1, 2, 3}) start_with(id, {1, 2, 3});
  int last = 0;
  const auto count_on = [&](int id) {
    for (int i = 0; i < 10; ++i) EXPECT_EQ(next(id), ":" + std::to_string(++last));
  };
  count_on(1);
  // One after another, as an upgrade by new disks does it: in the end no folder is left that saw the
  // beginning.
  for (const int id : {2, 3, 1}) {
    kill(id);
    wipe(id);
    start_with(id, {1, 2, 3});
    EXPECT_TRUE(nodes_[id]->log_comes_to_hold("voters=2 learners=1")) << logs();
    EXPECT_TRUE(comes_true([&] { return times_said(id, "voters=3 learners=0") >= 2 * (last / 10); }))
        << logs();
    count_on(id % 3 + 1);
  }
  // They are whole members: any one may be away, and each goes on from its own folder.
  kill(1);
  count_on(2);
  kill(3);
  start(1, {});
  start(3, {});
  count_on(1);
  count_on(3);
}

}  // namespace
}  // namespace pawl::real
