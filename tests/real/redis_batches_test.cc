// Goal: several steps in one command are one entry, and who sends all it has and shuts down its half of the
// connection gets every answer. Method: a real process, real sockets.

#include "tests/real/redis_node.h"

namespace pawl::real {
namespace {

TEST_F(RedisCommands, WhoHasSaidAllStillGetsItsAnswers) {
  RawClient client(port_);
  ASSERT_TRUE(client.send("INCR a\r\nINCR a\r\nGET a\r\nINC"));
  client.shut_down_sending();
  EXPECT_EQ(client.rest(), ":1\r\n:2\r\n$1\r\n2\r\n");
}

TEST_F(RedisCommands, ABatchIsAllOrNothingAndOnce) {
  RawClient client(port_);
  const auto batch = [&](const std::vector<std::string>& words) {
    std::string answer = client.ask(words);
    for (int i = answer.starts_with('*') ? std::stoi(answer.substr(1)) : 0; i > 0; --i)
      answer += " " + client.line();
    return answer;
  };
  EXPECT_EQ(client.ask({"SEQ.NEXT", "a", "CREATE", "INITIAL", "100"}), ":101");
  EXPECT_EQ(client.ask({"SEQ.NEXT", "a", "CREATE", "INITIAL", "100", "KEY", "k"}), ":102");
  EXPECT_EQ(client.ask({"SEQ.NEXT", "a", "CREATE", "INITIAL", "100", "KEY", "k"}), ":102");
  EXPECT_TRUE(client.ask({"SEQ.NEXT", "a", "CREATE", "INITIAL", "7"}).starts_with("-ALREADYEXISTS"));
  EXPECT_TRUE(batch({"SEQ.BATCH", "2", "a", "1", "KEY", "5"}).starts_with("-NOTFOUND"));
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(batch({"SEQ.BATCH", "2", "a", "1", "KEY", "5", "CREATE", "KEY", "k2"}), "*2 :103 :5");
  EXPECT_EQ(batch({"SEQ.BATCH", "1", "a", "2"}), "*1 :105");
  for (const char* count : {"0", "2", "-1", "9223372036854775807"})
    EXPECT_TRUE(batch({"SEQ.BATCH", count, "a", "1"}).starts_with("-ERR")) << count;
  ASSERT_TRUE(client.send(
      "MULTI\r\nSEQ.NEXT b CREATE INITIAL 9\r\nSEQ.BATCH 1 b 1\r\nEXEC\r\nSEQ.LIST PREFIX b WITHVALUES\r\n"
      "COMMAND GETKEYS LEASE.KEEPALIVE 1000 x 1 y 2\r\nLOCK.INFO x\r\n"));
  client.shut_down_sending();
  EXPECT_EQ(client.rest(),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:10\r\n*1\r\n:11\r\n*2\r\n$0\r\n\r\n*2\r\n$1\r\nb\r\n:11\r\n"
            "*2\r\n$1\r\nx\r\n$1\r\ny\r\n*2\r\n*0\r\n*0\r\n");
}

}  // namespace
}  // namespace pawl::real
