// Goal: what Redis clients are told by followers, during elections and without a quorum; and that no crowd of
// them costs the leader its term. Method: three real processes.

#include <sys/resource.h>

#include "tests/real/answer_text.h"
#include "tests/real/operating.h"

namespace pawl::real {
namespace {

class RedisCluster : public Operating {
 protected:
  void found(std::vector<std::string> flags) {
    flags.insert(flags.end(),
                 {"--groups", "1", "--members", "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3)});
    for (int id = 1; id <= 3; ++id) start(id, flags);
    for (int id = 1; id <= 3; ++id)
      ASSERT_TRUE(comes_true([&] { return tell(id, "SEQ.REDIRECT OFF\nGET a") == "+OK nil"; })) << logs();
    leader_ = std::stoi(field(1, "leader"));
    follower_ = leader_ % 3 + 1;
  }
  /// All answers to some lines of commands.
  std::string tell(int id, const std::string& commands) {
    RawClient client(resp_port(id));
    if (!client.is_connected() || !client.send(commands + "\n")) return "";
    client.shut_down_sending();
    return answer_text(client.rest().value_or("")).value_or("");
  }
  std::string field(int id, const std::string& name) {
    const std::string text = tell(id, "INFO");
    const std::size_t at = text.find("\n" + name + ":") + name.size() + 2;
    return text.substr(at, text.find('\r', at) - at);
  }
  std::string port(int id) { return std::to_string(resp_port(id)); }

  int leader_ = 0;
  int follower_ = 0;
};

TEST_F(RedisCluster, AFollowerSaysWhatItIsAndBringsTransactionsToTheLeader) {
  found({"--election-ms", "1500"});
  EXPECT_TRUE(tell(leader_, "ROLE").starts_with("[master :"));
  EXPECT_TRUE(tell(follower_, "ROLE").starts_with("[slave 127.0.0.1 :" + port(leader_) + " connected :"));
  EXPECT_EQ(tell(follower_, "GET a\nWATCH a\nMULTI\nINCR a\nINCR b\nGET a\nEXEC"),
            "nil +OK +OK +QUEUED +QUEUED +QUEUED [:1 :1 1]");
  EXPECT_EQ(tell(leader_, "MGET a b"), "[1 1]");
}

TEST_F(RedisCluster, SubscribersHearOfTheNextLeaderAndWithoutAQuorumPingSaysLoading) {
  found({"--resp-mode", "cluster", "--election-ms", "500"});
  EXPECT_EQ(field(follower_, "redis_mode"), "cluster");
  RawClient subscriber(resp_port(follower_));
  ASSERT_TRUE(subscriber.send("SUBSCRIBE +switch-master\n"));
  for (int line = 0; line < 6; ++line) subscriber.line();
  nodes_.erase(leader_);
  std::string message;
  for (int line = 0; line < 7; ++line) message = subscriber.line();
  EXPECT_TRUE(message.starts_with("mymaster 127.0.0.1 " + port(leader_) + " 127.0.0.1 ")) << message;
  EXPECT_EQ(tell(follower_, "PING"), "+PONG");
  nodes_.erase(follower_ % 3 + 1);
  EXPECT_TRUE(comes_true([&] { return tell(follower_, "PING").starts_with("-LOADING "); })) << logs();
  EXPECT_EQ(tell(follower_, "SENTINEL get-master-addr-by-name x"), "nil");
}

TEST_F(RedisCluster, AnAddressOfIpv6IsToldAsRedisWritesIt) {
  found({"--advertise-resp", "[::1]:6379", "--election-ms", "1500"});
  EXPECT_EQ(tell(follower_, "SEQ.REDIRECT ON\nINCR a"), "+OK -MOVED 15495 ::1:6379");
}

TEST_F(RedisCluster, CrowdsCostNobodyElseAnything) {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  found({"--election-ms", "1500"});
  const std::string term = field(leader_, "term");
  RawClient honest(resp_port(leader_));
  int number = 0;
  const auto is_served = [&] { return honest.ask({"INCR", "honest"}) == ":" + std::to_string(++number); };
  std::string pipeline;
  for (int i = 0; i < 2000; ++i) pipeline += "INCR crowd\r\n";
  std::vector<std::unique_ptr<RawClient>> crowd;
  for (int i = 0; i < 1000; ++i) crowd.push_back(std::make_unique<RawClient>(resp_port(leader_)));
  for (const auto& client : crowd) ASSERT_TRUE(client->send(pipeline));
  for (int i = 0; i < 3000; ++i) {
    RawClient passing(resp_port(leader_));
    ASSERT_TRUE(passing.send(i % 2 == 0 ? "INCR passing\r\n" : "*2\r\n$4\r\nIN"));
    if (i % 100 == 0) {
      ASSERT_TRUE(is_served()) << logs();
    }
  }
  EXPECT_TRUE(comes_true([&] { return tell(follower_, "GET crowd") == "2000000"; })) << logs();
  EXPECT_EQ(field(leader_, "term"), term) << logs();
}

}  // namespace
}  // namespace pawl::real
