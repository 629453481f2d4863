// Goal: a cluster of several groups is born, found, changed, healed and recovered with the same commands as
// one of a single group, and Redis's clients are told the truth about its slots. Method: as in
// operating_test.cc.

#include "tests/real/operating.h"

namespace pawl::real {
namespace {

constexpr int kNames = 40;

class Groups : public Operating {
 protected:
  std::string members() { return "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3); }
  void found(const std::string& election_ms = "300") {
    for (int id = 1; id <= 3; ++id)
      start(id, {"--members", members(), "--groups", "7", "--election-ms", election_ms});
    wait_until_even();
  }
  /// Each of the three leads two of the groups 1 to 6, which rest.
  void wait_until_even() {
    const auto is_even = [&] {
      const std::string text = pawl(1, "--format json group list").text;
      for (int group = 1; group < 7; ++group) {
        const std::size_t line = text.find("{\"id\":" + std::to_string(group));
        if (line == std::string::npos) return false;
        const std::string facts = text.substr(line, text.find('}', line) - line);
        if (!facts.contains("\"leader\":" + std::to_string(group % 3 + 1)) ||
            !facts.contains("\"voters\":3") || !facts.contains("\"rests\":true"))
          return false;
      }
      return true;
    };
    ASSERT_TRUE(comes_true(is_even)) << pawl(1, "group list").text << logs();
  }

  /// Nodes 4 and 5 come, and get their share.
  void grow_to_five() {
    for (const int id : {4, 5}) {
      start(id, {"--join", peer(1)});
      expect(1, "member add " + std::to_string(id), 0, "is a member and votes");
    }
    expect(1, "group replicas 3", 0, "every group except group 0 has 3 replicas");
  }
  /// By what `group list` says, of a group other than the first.
  std::vector<int> nodes_of(int group) {
    const std::string text = pawl(1, "--format json group list").text;
    const std::string key = "\"nodes\":[";
    const std::size_t list = text.find(key, text.find("{\"id\":" + std::to_string(group)));
    if (list == std::string::npos) throw std::runtime_error(text + logs());
    std::vector<int> nodes;
    for (std::size_t at = list + key.size(); text.at(at) != ']'; ++at)
      if (text[at] != ',') nodes.push_back(text[at] - '0');
    return nodes;
  }
  std::vector<int> others_than(const std::vector<int>& nodes) {
    std::vector<int> others;
    std::ranges::set_difference(std::array{1, 2, 3, 4, 5}, nodes, std::back_inserter(others));
    return others;
  }

  std::string ask(int id, const std::vector<std::string>& words) {
    return RawClient(resp_port(id)).ask(words);
  }
  /// Names of all groups each hand out this number next.
  void expect_numbers(int id, int number) {
    for (int name = 0; name < kNames; ++name) {
      const std::vector<std::string> words{"SEQ.NEXT", "n" + std::to_string(name), "CREATE", "KEY",
                                           std::to_string(number)};
      std::string answer;
      ASSERT_TRUE(comes_true([&] {
        RawClient client(resp_port(id));
        return client.is_connected() && (answer = client.ask(words)).starts_with(':');
      })) << answer
          << logs();
      EXPECT_EQ(answer, ":" + std::to_string(number)) << name;
    }
  }
};

TEST_F(Groups, FoundersMustSayTheSameAndNobodyChangesItLater) {
  start(1, {"--members", members(), "--groups", "7"});
  start(2, {"--members", members(), "--groups", "7"});
  start(3, {"--members", members()});
  EXPECT_TRUE(nodes_[1]->log_comes_to_hold("node 3 (has --groups 1, this node has 7)")) << logs();
  stop(3);
  start(3, {"--members", members(), "--groups", "7"});
  expect_numbers(3, 1);
  stop(3);
  start(3, {"--groups", "8"});
  EXPECT_EQ(nodes_[3]->wait(), 65);
  EXPECT_TRUE(nodes_[3]->log().contains("a cluster of 7 groups, but --groups is 8")) << logs();
  start(3, {});
  expect_numbers(3, 2);
  start(4, {"--join", peer(1), "--groups", "8"});
  EXPECT_EQ(nodes_[4]->wait(), 65) << logs();
  start(4, {"--join", peer(1)});
  expect(1, "member add 4", 0, "node 4 is a member and votes");
}

TEST_F(Groups, SixteenServeFromTheFirstMoment) {
  for (int id = 1; id <= 3; ++id)
    start(id, {"--members", members(), "--groups", "16", "--election-ms", "1000"});
  ASSERT_TRUE(nodes_[1]->log_comes_to_hold("cluster bootstrap complete")) << logs();
  RawClient client(resp_port(1));
  ASSERT_TRUE(comes_true([&] { return client.ask({"GET", "a"}) == "$-1"; })) << logs();
  for (int name = 0; name < kNames; ++name)
    EXPECT_EQ(client.ask({"INCR", "n" + std::to_string(name)}), ":1") << logs();
  expect(1, "group list", 0, "15360-16383");
}

TEST_F(Groups, ANewFolderLearnsThatItsClusterHasMoreThanTheDefault) {
  for (int id = 1; id <= 3; ++id) start(id, {"--members", members(), "--groups", "16"});
  expect_numbers(3, 1);
  nodes_.erase(3);
  std::filesystem::remove_all(folder_of(3));
  start(3, {"--members", members()});
  expect_numbers(3, 2);
  stop(3);
  start(3, {"--members", members()});
  expect_numbers(3, 3);
  expect(3, "group list", 0, "15360-16383");
}

TEST_F(Groups, RedisClientsAreSentOnlyWhereTheirSlotIs) {
  // No leader may change meanwhile, however busy the machine is.
  found("1500");
  // Slot 5061, group 2, node 3.
  RawClient client(resp_port(1));
  EXPECT_EQ(client.ask({"INCR", "bar"}), ":1");
  EXPECT_EQ(client.ask({"SEQ.REDIRECT", "ON"}), "+OK");
  EXPECT_EQ(client.ask({"INCR", "bar"}), "-MOVED 5061 " + at(resp_port(3)));
  EXPECT_EQ(client.ask({"SEQ.NEXT", "{bar}x", "CREATE"}), "-MOVED 5061 " + at(resp_port(3)));
  EXPECT_EQ(client.ask({"INCR", "bar/x"}), ":1") << "Redis would look for it elsewhere";
  EXPECT_EQ(client.ask({"EXISTS", "bar", "foo", "bar/x"}), ":2") << "no node leads them all";
  const std::string nodes = ask(2, {"CLUSTER", "NODES"});
  EXPECT_TRUE(nodes.contains(" 4682-7021") && nodes.contains("myself,master") && !nodes.contains("slave"))
      << nodes;

  EXPECT_EQ(ask(1, {"DEL", "bar", "foo", "bar/x"}), ":2");
  RawClient pipeline(resp_port(1));
  pipeline.send("INCR foo\r\nINCR bar\r\nMGET foo bar\r\nKEYS *\r\n");
  const std::string expected = ":1\r\n:1\r\n*2\r\n$1\r\n1\r\n$1\r\n1\r\n*2\r\n$3\r\nbar\r\n$3\r\nfoo\r\n";
  EXPECT_EQ(pipeline.receive(expected.size()), expected);
  expect(2, "next-sequence bar", 0, "2");
}

TEST_F(Groups, GoToTheNodeThatAloneIsAskedAndComeBack) {
  for (int id = 1; id <= 3; ++id)
    start(id, {"--members", members(), "--groups", "7", "--follow-requests", "5", "--follow-seconds", "2"});
  wait_until_even();
  // Group 2, node 3.
  RawClient client(resp_port(1));
  RawClient watcher(resp_port(1));
  ASSERT_EQ(watcher.ask({"SEQ.REDIRECT", "ON"}), "+OK");
  EXPECT_TRUE(comes_true([&] {
    for (int call = 0; call < 20; ++call) client.ask({"INCR", "bar"});
    return watcher.ask({"INCR", "bar"}).starts_with(':');
  })) << logs();
  wait_until_even();
}

TEST_F(Groups, AWipedNodeGetsThemAllAndLeadsItsShareAgain) {
  found();
  start_clients(4);
  expect_numbers(1, 1);
  // Their rows are durable now and their logs gone: whoever comes needs the states.
  for (int id = 1; id <= 3; ++id) {
    stop(id);
    start(id, {});
    expect_numbers(id, 1);
  }
  nodes_.erase(2);
  std::filesystem::remove_all(folder_of(2));
  expect_numbers(1, 2);
  start(2, {"--members", members()});
  wait_for_more();
  stop_clients();
  wait_until_even();
  nodes_.erase(3);
  expect_numbers(2, 3);
  expect_each_number_once();
}

TEST_F(Groups, GrowFromOneNodeAndShrinkToAnother) {
  start(1, {"--alone", "--groups", "7"});
  start_clients(2);
  expect_numbers(1, 1);
  start(2, {"--join", peer(1)});
  expect(1, "member add 2", 0, "node 2 is a member and has the log");
  start(3, {"--join", peer(1)});
  expect(1, "member add 3", 0, "node 3 is a member and votes");
  expect(3, "member remove 1", 0, "node 1 was removed");
  expect(3, "member remove 2", 0, "node 2 was removed");
  EXPECT_EQ(nodes_[1]->wait(), 65) << logs();
  EXPECT_EQ(nodes_[2]->wait(), 65) << logs();
  expect_numbers(3, 2);
  stop_clients();
  expect_each_number_once();
}

TEST_F(Groups, MoveToNodesThatComeAndFromOneThatGoes) {
  found();
  start_clients(4);
  expect_numbers(1, 1);
  grow_to_five();
  std::map<int, int> held;
  for (int group = 1; group < 7; ++group)
    for (const int node : nodes_of(group)) ++held[node];
  for (int id = 1; id <= 5; ++id) {
    EXPECT_TRUE(held[id] == 3 || held[id] == 4) << pawl(1, "group list").text;
    expect_numbers(id, id + 1);
    EXPECT_TRUE(comes_true([&] { return ask(id, {"DBSIZE"}) == ":41"; })) << id;
  }
  expect(1, "member remove 5", 0, "node 5 was removed");
  EXPECT_EQ(nodes_[5]->wait(), 65) << logs();
  nodes_.erase(2);
  expect_numbers(4, 7);
  stop_clients();
  expect_each_number_once();
}

TEST_F(Groups, LiveWhereAnOperatorSaysAlsoAfterAllWereKilled) {
  found();
  expect_numbers(1, 1);
  grow_to_five();
  const std::vector<int> before = nodes_of(2);
  const std::string from = std::to_string(before.back());
  const std::string to = std::to_string(others_than(before).back());
  expect(1, "group move 0 1 2", 1, "group 0 is replicated on all nodes");
  expect(1, "group move 7 1 2", 1, "there is no group 7; the highest group is 6");
  expect(1, "group move 2 " + from + " 8", 1, "node 8 is not a member");
  expect(1, "group move 2 " + from + " " + from, 1, "move it from one of these to a node without a replica");
  expect(1, "group move 2", 64, "usage: group list, group move GROUP FROM-ID TO-ID");
  expect(1, "group replicas 2", 1, "a group must have 3 to 9 replicas, not 2");
  for (int again = 0; again < 2; ++again)
    expect(1, "group move 2 " + from + " " + to, 0, "group 2 has replicas on nodes");
  const std::vector<int> after = nodes_of(2);
  EXPECT_NE(after, before);
  nodes_.clear();
  for (int id = 1; id <= 5; ++id) start(id, {});
  expect_numbers(before.back(), 2);
  EXPECT_TRUE(comes_true([&] { return nodes_of(2) == after; })) << pawl(1, "group list").text;
  expect(1, "group replicas 5", 0, "every group except group 0 has 5 replicas");
  nodes_.erase(after[0]);
  nodes_.erase(after[1]);
  expect_numbers(after[2], 3);
}

TEST_F(Groups, ThatLiveElsewhereAreNotRecoveredFromWhoStoodBy) {
  found();
  grow_to_five();
  expect_numbers(1, 1);
  const std::vector<int> holders = nodes_of(2);
  const std::vector<int> others = others_than(holders);
  // Who has heard this number has dropped the group.
  for (const int id : others) EXPECT_TRUE(comes_true([&] { return ask(id, {"DBSIZE"}) == ":40"; }));
  for (int id = 1; id <= 5; ++id) stop(id);
  const std::string bystanders = folder_of(others[0]) + " " + folder_of(others[1]);
  expect(1, "inspect " + folder_of(others[0]), 0, "no local replica: as of entry");
  expect_recovery("--into " + folder_of(6) + " " + bystanders, 0,
                  "group 2 starts EMPTY: its replicas were on nodes");
  expect_recovery(
      "--into " + folder_of(7) + " " + bystanders + " " + folder_of(holders[0]) + " " + folder_of(holders[1]),
      0, "holds 40 sequences");
}

TEST_F(Groups, AreRecoveredEachFromTheFolderThatIsFurthest) {
  found();
  expect_numbers(1, 1);
  nodes_.erase(1);
  expect_numbers(2, 2);
  nodes_.clear();
  expect(1, "inspect " + folder_of(2), 0, "group 6: term ");
  expect_recovery("--into " + folder_of(4) + " " + folder_of(1) + " " + folder_of(2), 0,
                  "holds 40 sequences");
  std::filesystem::remove_all(folder_of(2));
  std::filesystem::rename(folder_of(4), folder_of(2));
  start(2, {});
  expect_numbers(2, 3);
}

}  // namespace
}  // namespace pawl::real
