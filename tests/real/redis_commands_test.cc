// Goal: what a Redis client expects of a server holds for what pawl has: transactions, the order within a
// pipeline, names asked for together, and that a client which writes long before it reads gets every answer.
// Method: a real process, real sockets.

#include "tests/real/redis_node.h"

namespace pawl::real {
namespace {

TEST_F(RedisCommands, TheFirstAnswerOfAClusterOfOneIsANumber) {
  RawClient client(port_);
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
}

TEST_F(RedisCommands, WhoAsksLaterGetsALargerNumber) {
  // INCRs of one name that come together are asked for together, but no more than a billion numbers at once;
  // and the names between are more than are looked up at first.
  RawClient client(port_);
  std::string commands = "INCRBY k 900000000\r\nINCRBY k 900000000\r\n";
  for (int i = 0; i < 60; ++i) commands += "INCR n" + std::to_string(i) + "\r\n";
  ASSERT_TRUE(client.send(commands + "INCRBY k 200000000\r\nINCR other\r\nINCR k\r\n"));
  EXPECT_EQ(client.line(), ":900000000");
  EXPECT_EQ(client.line(), ":1800000000");
  for (int i = 0; i < 60; ++i) EXPECT_EQ(client.line(), ":1");
  EXPECT_EQ(client.line(), ":2000000000");
  EXPECT_EQ(client.line(), ":1");
  EXPECT_EQ(client.line(), ":2000000001");
}

TEST_F(RedisCommands, IncrbyTakesAnyCountThatIsLeft) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"INCR a", "INCRBY a 17179869184", "INCR a"}, 3), ":1|:17179869185|:17179869186|");
  ASSERT_TRUE(client.send("INCR a\r\nINCRBY a 9223372036854775807\r\nINCR a\r\n"));
  EXPECT_EQ(client.line(), ":17179869187");
  EXPECT_TRUE(client.line().starts_with("-EXHAUSTED"));
  EXPECT_EQ(client.line(), ":17179869188");
  EXPECT_EQ(client.ask({"INCRBY", "b", "9223372036854775807"}), ":9223372036854775807");
  EXPECT_TRUE(client.ask({"INCR", "b"}).starts_with("-EXHAUSTED"));
}

TEST_F(RedisCommands, ATransactionIsDoneAtExec) {
  RawClient client(port_);
  RawClient other(port_);
  EXPECT_EQ(lines(client, {"MULTI", "INCR a", "INCR a", "GET a"}, 4), "+OK|+QUEUED|+QUEUED|+QUEUED|");
  EXPECT_EQ(other.ask({"GET", "a"}), "$-1");
  EXPECT_EQ(lines(client, {"EXEC"}, 5), "*3|:1|:2|$1|2|");
  EXPECT_EQ(lines(client, {"MULTI", "DEL a b", "EXISTS a", "MGET a b", "PING", "EXEC"}, 12),
            "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|:1|:0|*2|$-1|$-1|+PONG|");
}

TEST_F(RedisCommands, ATransactionThatIsGivenUpHasNoEffect) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"MULTI", "INCR a", "DISCARD"}, 3), "+OK|+QUEUED|+OK|");
  EXPECT_EQ(client.ask({"GET", "a"}), "$-1");
  EXPECT_EQ(client.ask({"EXEC"}), "-ERR EXEC without MULTI");
  EXPECT_EQ(client.ask({"DISCARD"}), "-ERR DISCARD without MULTI");
}

TEST_F(RedisCommands, WhatCannotBeQueuedOrDoneSpoilsAllOfIt) {
  RawClient client(port_);
  for (const char* wrong :
       {"HSET a b 1", "INCR", "SCAN 0", "SEQ.LIST", "LOCK.ACQUIRE a 1000", "LOCK.GET a"}) {
    EXPECT_EQ(lines(client, {"MULTI", "INCR a"}, 2), "+OK|+QUEUED|");
    EXPECT_TRUE(lines(client, {wrong}, 1).starts_with("-ERR")) << wrong;
    EXPECT_EQ(lines(client, {"INCR a", "EXEC"}, 2),
              "+QUEUED|-EXECABORT Transaction discarded because of previous errors.|");
  }
  EXPECT_EQ(client.ask({"SEQ.CREATE", "short", "MAX", "1"}), ":1");
  EXPECT_EQ(lines(client, {"MULTI", "INCR a", "INCRBY short 2"}, 3), "+OK|+QUEUED|+QUEUED|");
  EXPECT_TRUE(
      lines(client, {"EXEC"}, 1).starts_with("-EXECABORT Transaction discarded: exhausted: step 2 of 2"));
  EXPECT_EQ(client.ask({"GET", "a"}), "$-1");
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
}

TEST_F(RedisCommands, AGuardOfOneCommandIsTheWholeTransactions) {
  RawClient client(port_);
  EXPECT_EQ(client.ask({"LOCK.ACQUIRE", "l", "60000"}), ":1");
  EXPECT_EQ(lines(client, {"MULTI", "SEQ.NEXT a CREATE GUARD l 1", "INCR b", "EXEC"}, 6),
            "+OK|+QUEUED|+QUEUED|*2|:1|:1|");
  EXPECT_EQ(lines(client, {"MULTI", "INCR b", "SEQ.NEXT a GUARD l 7"}, 3), "+OK|+QUEUED|+QUEUED|");
  EXPECT_TRUE(lines(client, {"EXEC"}, 1).starts_with("-FENCED"));
  EXPECT_EQ(lines(client, {"GET b"}, 2), "$1|1|");
}

TEST_F(RedisCommands, ATransactionUnderAKeyIsDoneOnce) {
  RawClient client(port_);
  for (int repetition = 0; repetition < 2; ++repetition) {
    EXPECT_EQ(lines(client, {"MULTI", "SEQ.NEXT a CREATE KEY k", "INCR b", "EXEC"}, 6),
              "+OK|+QUEUED|+QUEUED|*2|:1|:1|");
  }
  EXPECT_EQ(lines(client, {"MULTI", "SEQ.NEXT a KEY one", "SEQ.NEXT b KEY other", "EXEC"}, 4),
            "+OK|+QUEUED|-ERR a MULTI takes one KEY and one GUARD: repeat the same value, or give it "
            "once|-EXECABORT Transaction discarded because of previous errors.|");
  EXPECT_EQ(lines(client, {"WATCH a", "MULTI", "SEQ.NEXT a KEY new", "EXEC", "GET a"}, 6),
            "+OK|+OK|+QUEUED|-EXECABORT nothing was changed: use KEY or WATCH, not both|$1|1|");
}

TEST_F(RedisCommands, WatchedNamesMustNotChange) {
  RawClient client(port_);
  RawClient other(port_);
  EXPECT_EQ(lines(client, {"WATCH a b", "MULTI", "INCR a", "EXEC"}, 5), "+OK|+OK|+QUEUED|*1|:1|");
  EXPECT_EQ(lines(client, {"WATCH a b", "MULTI", "INCR a"}, 3), "+OK|+OK|+QUEUED|");
  EXPECT_EQ(other.ask({"INCR", "b"}), ":1");
  EXPECT_EQ(lines(client, {"EXEC", "GET a"}, 3), "*-1|$1|1|");
  EXPECT_EQ(lines(client, {"WATCH a", "INCR a", "UNWATCH", "MULTI", "INCR a", "EXEC"}, 7),
            "+OK|:2|+OK|+OK|+QUEUED|*1|:3|");
}

TEST_F(RedisCommands, WatchedNamesCountAlsoWhereNothingNeedsASequence) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"WATCH a", "INCR a", "MULTI", "PING", "EXEC"}, 5), "+OK|:1|+OK|+QUEUED|*-1|");
  EXPECT_EQ(lines(client, {"WATCH a", "MULTI", "PING", "EXEC"}, 5), "+OK|+OK|+QUEUED|*1|+PONG|");
  EXPECT_EQ(lines(client, {"WATCH a", "MULTI", "EXEC", "MULTI", "EXEC"}, 5), "+OK|+OK|*0|+OK|*0|");
}

TEST_F(RedisCommands, EachCommandOfAPipelineSeesThoseBeforeIt) {
  RawClient client(port_);
  std::string bytes;
  std::string expected;
  for (int i = 1; i <= 500; ++i) {
    bytes += "INCR a\r\nGET a\r\nMGET a none\r\n";
    const std::string bulk =
        "$" + std::to_string(std::to_string(i).size()) + "\r\n" + std::to_string(i) + "\r\n";
    expected += ":" + std::to_string(i) + "\r\n" + bulk + "*2\r\n" + bulk + "$-1\r\n";
  }
  EXPECT_TRUE(client.send(bytes));
  EXPECT_EQ(client.receive(expected.size()), expected);
}

TEST_F(RedisCommands, ALongAnswerIsRepeatedAsItsRevision) {
  RawClient client(port_);
  std::string batch = "SEQ.BATCH 17";
  for (int i = 0; i < 17; ++i) batch += " a 1";
  batch += " CREATE KEY k";
  EXPECT_TRUE(lines(client, {batch}, 18).ends_with(":17|"));
  EXPECT_TRUE(lines(client, {batch}, 1).starts_with("-ALREADYDONE already done at revision 1;"));
  EXPECT_EQ(lines(client, {"INCR a"}, 1), ":18|");
}

TEST_F(RedisCommands, ATimeLiesBetweenQuestionAndAnswer) {
  RawClient client(port_);
  const auto now = [] {
    return std::chrono::duration_cast<std::chrono::microseconds>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
  };
  for (int i = 0; i < 100; ++i) {
    const auto asked = now();
    const auto time = std::stoll(client.ask({"TS.NEXT", "t"}).substr(1));
    EXPECT_LE(asked, time);
    EXPECT_LE(time, now());
  }
}

TEST_F(RedisCommands, ARefusedWatchGuardsAllTheSame) {
  RawClient client(port_);
  std::vector<std::string> watch{"WATCH"};
  for (int i = 0; i < 4097; ++i) watch.push_back("n" + std::to_string(i));
  EXPECT_TRUE(client.ask(watch).starts_with("-ERR at most 4096 names"));
  EXPECT_EQ(lines(client, {"MULTI", "INCR a", "EXEC"}, 3), "+OK|+QUEUED|*-1|");
  EXPECT_EQ(lines(client, {"MULTI", "INCR a", "EXEC"}, 4), "+OK|+QUEUED|*1|:1|");
}

TEST_F(RedisCommands, LooksAtOneNameAreAnsweredAlike) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"GET a", "GET a", "GET b", "GET a"}, 4), "$-1|$-1|$-1|$-1|");
  EXPECT_EQ(lines(client, {"INCR a", "GET a", "GET a"}, 5), ":1|$1|1|$1|1|")
      << "each sees what came before it";
  EXPECT_EQ(lines(client, {"GET a", "GET a", "GET b", "EXISTS a", "GET a", "INCR a"}, 9),
            "$1|1|$1|1|$-1|:1|$1|1|:2|");
  EXPECT_EQ(lines(client, {"GET a", "HELLO 3", "GET b"}, 2), "$1|2|");
  EXPECT_TRUE(RawClient(port_).ask({"GET", ""}).starts_with("-ERR"));
}

TEST_F(RedisCommands, EachClientIsToldInItsOwnProtocol) {
  RawClient third(port_);
  RawClient second(port_);
  EXPECT_TRUE(third.ask({"HELLO", "3"}).starts_with("%"));
  for (std::string line = third.line(); !line.starts_with("*0"); line = third.line()) continue;
  // Now and then both come in one turn.
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(third.send("GET nobody\r\n") && second.send("GET nobody\r\n"));
    ASSERT_EQ(third.line(), "_");
    ASSERT_EQ(second.line(), "$-1");
  }
}

TEST_F(RedisCommands, SubscriptionsAreConfirmed) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"PSUBSCRIBE x* y*"}, 12),
            "*3|$10|psubscribe|$2|x*|:1|*3|$10|psubscribe|$2|y*|:2|");
  EXPECT_EQ(lines(client, {"UNSUBSCRIBE"}, 5), "*3|$11|unsubscribe|$-1|:2|");
  EXPECT_EQ(lines(client, {"PUNSUBSCRIBE x*"}, 6), "*3|$12|punsubscribe|$2|x*|:1|");
}

TEST_F(RedisCommands, TimesGrow) {
  RawClient client(port_);
  const auto next = [&] { return std::stoll(client.ask({"TS.NEXT", "t"}).substr(1)); };
  const std::int64_t first = next();
  EXPECT_GT(first, 1'700'000'000'000'000) << "microseconds since 1970";
  EXPECT_GT(next(), first);
  EXPECT_TRUE(client.ask({"SEQ.ALTER", "t", "RESTART", "1"}).starts_with("-EXHAUSTED"));
}

TEST_F(RedisCommands, NamesAreListedAndRemoved) {
  RawClient client(port_);
  for (int i = 0; i < 25; ++i) EXPECT_EQ(client.ask({"INCR", "n" + std::to_string(10 + i)}), ":1");
  EXPECT_EQ(client.ask({"DBSIZE"}), ":25");
  EXPECT_EQ(lines(client, {"KEYS n1[0-2]"}, 7), "*3|$3|n10|$3|n11|$3|n12|");
  EXPECT_EQ(lines(client, {"SCAN 0 COUNT 20"}, 4), "*2|$1|1|*20|");
  client.receive(20 * 9);
  EXPECT_EQ(lines(client, {"SCAN 1 COUNT 20 MATCH *4"}, 6), "*2|$1|0|*1|$3|n34|");
  EXPECT_TRUE(client.ask({"SCAN", "77"}).starts_with("-ERR"));
  EXPECT_EQ(client.ask({"DEL", "n10", "n11", "none"}), ":2");
  EXPECT_EQ(client.ask({"EXISTS", "n11", "n12", "n12"}), ":2");
  EXPECT_EQ(client.ask({"TYPE", "n12"}), "+string");
  EXPECT_EQ(client.ask({"TTL", "n11"}), ":-2");
}

TEST_F(RedisCommands, ConnectionsAreWhatClientsExpect) {
  RawClient client(port_);
  EXPECT_EQ(client.ask({"AUTH", "default", "anything"}), "+OK");
  EXPECT_TRUE(client.ask({"AUTH", "anything"}).starts_with("-ERR AUTH"));
  EXPECT_TRUE(client.ask({"AUTH", "somebody", "x"}).starts_with("-WRONGPASS"));
  EXPECT_TRUE(client.send("*-1\r\n*0\r\n"));
  EXPECT_EQ(client.ask({"PING"}), "+PONG");
  EXPECT_EQ(client.ask({"CLIENT", "SETNAME", "me"}), "+OK");
  EXPECT_NE(client.ask({"CLIENT", "INFO"}).find(" name=me "), std::string::npos);
  RawClient other(port_);
  EXPECT_EQ(other.ask({"CLIENT", "ID"}), ":3");
  EXPECT_EQ(client.ask({"CLIENT", "KILL", "ID", "3"}), ":1");
  EXPECT_TRUE(other.rest().has_value());
  EXPECT_NE(client.ask({"INFO", "server"}).find("redis_version:"), std::string::npos);
  EXPECT_EQ(client.ask({"INFO", "replication"}).find("redis_version:"), std::string::npos);
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
  EXPECT_TRUE(client.ask({"DECR", "a"}).find("cannot be decremented") != std::string::npos);
  EXPECT_EQ(client.ask({"INCR"}), "-ERR wrong number of arguments for 'incr' command");
}

TEST_F(RedisCommands, ConnectionsAreChosenByWhatTheyAre) {
  RawClient client(port_);
  RawClient other(port_);
  const std::string id = other.ask({"CLIENT", "ID"}).substr(1);
  const std::string line = client.ask({"CLIENT", "LIST", "ID", id, "999"});
  EXPECT_TRUE(line.starts_with("id=" + id + " ")) << line;
  EXPECT_NE(line.find(" cmd=client|id "), std::string::npos) << line;
  EXPECT_EQ(line.find('\n'), line.size() - 1);
  // The command that asks is still in the buffer, as Redis counts it.
  EXPECT_NE(client.ask({"CLIENT", "INFO"}).find(" qbuf=26 "), std::string::npos);
  const std::vector<std::pair<std::string, std::string>> refused{
      {"CLIENT KILL", "-ERR wrong number of arguments for 'client|kill' command|"},
      {"CLIENT KILL ID 0", "-ERR client-id should be greater than 0 '0'|"},
      {"CLIENT KILL TYPE x", "-ERR Unknown client type 'x'|"},
      {"CLIENT KILL USER x", "-ERR No such user 'x'|"},
      {"CLIENT KILL SKIPME x", "-ERR syntax error|"},
      {"CLIENT KILL ID 9 ADDR", "-ERR syntax error|"},
      {"CLIENT LIST ADDR x y", "-ERR syntax error|"},
      {"CLIENT NOTHING", "-ERR unknown subcommand 'NOTHING'. Try CLIENT HELP.|"}};
  for (const auto& [command, answer] : refused) EXPECT_EQ(lines(client, {command}, 1), answer);
}

TEST_F(RedisCommands, AConnectionThatWasEndedIsNotCounted) {
  RawClient client(port_);
  RawClient other(port_);
  const std::string id = other.ask({"CLIENT", "ID"}).substr(1);
  EXPECT_EQ(client.ask({"CLIENT", "KILL", "ID", id}), ":1");
  // It has not closed its side yet.
  EXPECT_EQ(client.ask({"CLIENT", "LIST", "ID", id}), "");
}

TEST_F(RedisCommands, CommandsAreListedByWhatTheyAre) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"COMMAND LIST FILTERBY PATTERN incr*"}, 7),
            "*3|$4|incr|$6|incrby|$11|incrbyfloat|");
  EXPECT_EQ(lines(client, {"COMMAND LIST FILTERBY MODULE x", "COMMAND LIST FILTERBY ACLCAT x"}, 2), "*0|*0|");
  EXPECT_EQ(lines(client, {"COMMAND LIST x", "COMMAND LIST FILTERBY x y"}, 2),
            "-ERR syntax error|-ERR syntax error|");
}

TEST_F(RedisCommands, TheNamesOfASlotAreCountedAndListed) {
  RawClient client(port_);
  // More than one page, and those of one tag among them.
  std::string bytes;
  for (int i = 0; i < 2500; ++i) bytes += "INCR n" + std::to_string(i) + "\r\n";
  for (int i = 0; i < 3; ++i) bytes += "INCR " + std::to_string(i) + "{hash_tag}\r\n";
  ASSERT_TRUE(client.send(bytes));
  client.receive(2503 * 4);
  EXPECT_EQ(client.ask({"CLUSTER", "KEYSLOT", "{hash_tag}"}), ":2515");
  EXPECT_EQ(client.ask({"CLUSTER", "COUNTKEYSINSLOT", "2515"}), ":3");
  EXPECT_EQ(lines(client, {"CLUSTER GETKEYSINSLOT 2515 2"}, 5), "*2|$11|0{hash_tag}|$11|1{hash_tag}|");
  EXPECT_EQ(lines(client, {"CLUSTER GETKEYSINSLOT 2515 100"}, 1), "*3|");
  client.receive(3 * 18);
  EXPECT_EQ(lines(client, {"CLUSTER GETKEYSINSLOT 2515 0"}, 1), "*0|");
  EXPECT_EQ(lines(client, {"CLUSTER COUNTKEYSINSLOT 16384", "CLUSTER COUNTKEYSINSLOT x"}, 2),
            "-ERR Invalid slot|-ERR value is not an integer or out of range|");
  EXPECT_EQ(lines(client, {"CLUSTER GETKEYSINSLOT 1 -1", "CLUSTER GETKEYSINSLOT 1"}, 2),
            "-ERR Invalid slot or number of keys|"
            "-ERR wrong number of arguments for 'cluster|getkeysinslot' command|");
}

TEST_F(RedisCommands, ACommandMayBeAsLargeAsATransactionAndALargerOneCostsNoConnection) {
  RawClient client(port_);
  std::vector<std::string> words{"DEL"};
  for (int i = 0; i < 2000; ++i) words.push_back(std::string(1000, 'n') + std::to_string(i));
  EXPECT_EQ(client.ask({"INCR", words.back()}), ":1");
  EXPECT_EQ(client.ask(words), ":1");
  words.resize(6000, words.back());
  EXPECT_EQ(client.ask(words), "-ERR a command has at most 2097152 bytes: split it into several commands");
  for (std::size_t i = 1; i < words.size(); ++i) words[i].resize(20);
  EXPECT_EQ(client.ask(words), ":0");
}

TEST_F(RedisCommands, ASequenceIsAltered) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"INCR a", "SEQ.ALTER a RESTART 100 INCREMENT 10 MAX 110", "INCR a", "INCR a"}, 4),
            ":1|+OK|:100|:110|");
  EXPECT_TRUE(client.ask({"INCR", "a"}).starts_with("-EXHAUSTED"));
}

TEST_F(RedisCommands, ANodeTellsItsTimeAndWhatRedisCliShowsOfIt) {
  RawClient client(port_);
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
  const std::string info = client.ask({"INFO"});
  // Those of redis-cli --stat.
  for (const char* field :
       {"redis_mode:standalone", "db0:keys=1,",
        "used_memory:", "connected_clients:", "blocked_clients:", "total_commands_processed:1\r",
        "total_connections_received:", "rdb_bgsave_in_progress:0", "aof_rewrite_in_progress:0", "loading:0"})
    EXPECT_TRUE(info.contains("\n" + std::string(field))) << field;
  EXPECT_EQ(lines(client, {"CONFIG GET timeout", "TIME"}, 7), "*2|$7|timeout|$5|86400|*2|$10|");
  EXPECT_GT(std::stoll(client.line()), 1'700'000'000);
}

TEST_F(RedisCommands, SlotsAreRedissAndTheLeaderHasAll) {
  RawClient client(port_);
  // As Redis's documentation and its specification of clusters have them.
  EXPECT_EQ(client.ask({"CLUSTER", "KEYSLOT", "somekey"}), ":11058");
  EXPECT_EQ(client.ask({"CLUSTER", "KEYSLOT", "foo{hash_tag}"}), ":2515");
  EXPECT_EQ(client.ask({"CLUSTER", "KEYSLOT", "123456789"}), ":" + std::to_string(0x31C3 % 16384));
  const std::string port = std::to_string(port_);
  EXPECT_EQ(lines(client, {"CLUSTER SLOTS"}, 11), "*1|*3|:0|:16383|*4|$9|127.0.0.1|:" + port + "|$40|" +
                                                      std::string(19, '0') + "1" + std::string(19, '0') +
                                                      "1|*0|");
  EXPECT_EQ(lines(client, {"SENTINEL get-master-addr-by-name any"}, 5),
            "*2|$9|127.0.0.1|$" + std::to_string(port.size()) + "|" + port + "|");
  EXPECT_EQ(lines(client, {"SENTINEL sentinels any", "READONLY"}, 2), "*0|+OK|");
  EXPECT_TRUE(client.ask({"CLUSTER", "FAILOVER"}).find("Usage: CLUSTER SLOTS") != std::string::npos);
}

TEST_F(RedisCommands, WhoReadsLateGetsEveryAnswer) {
  constexpr int kCount = 1'000'000;
  RawClient client(port_);
  std::string bytes;
  for (int i = 0; i < kCount; ++i) bytes += "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n";
  ASSERT_TRUE(client.send(bytes));
  std::string expected;
  for (int i = 1; i <= kCount; ++i) expected += ":" + std::to_string(i) + "\r\n";
  EXPECT_TRUE(client.receive(expected.size()) == expected);
}

}  // namespace
}  // namespace pawl::real
