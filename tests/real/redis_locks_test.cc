// Goal: locks, leases and guards over the Redis protocol do what their words say. Method: a real process,
// real sockets.

#include "tests/real/redis_node.h"

namespace pawl::real {
namespace {

TEST_F(RedisCommands, LocksStandInAPipelineBesideSequences) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"INCR a", "LOCK.GET a", "LOCK.ACQUIRE a 60000", "INCR a", "LOCK.AWAIT a 2"}, 5),
            ":1|$-1|:2|:2|:1|");
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE a 60000 QUEUE 60000", "LOCK.RELEASE a 2", "LOCK.AWAIT a 4"}, 3),
            ":4|+OK|:1|");
  EXPECT_EQ(lines(client, {"LOCK.GET a", "HELLO 3", "LOCK.GET b"}, 7), "*12|$5|token|:4|$5|owner|$0|");
}

TEST_F(RedisCommands, WhoWaitsIsAnsweredWhenItHoldsTheLockAndNothingOvertakesThat) {
  RawClient holder(port_);
  RawClient waiter(port_);
  EXPECT_EQ(holder.ask({"LOCK.ACQUIRE", "a", "60000"}), ":1");
  EXPECT_TRUE(waiter.send("LOCK.ACQUIRE a 60000 WAIT 60000\r\nINCR n\r\n"));
  while (holder.ask({"LOCK.RENEW", "a", "2", "60000"}) != ":2") continue;
  EXPECT_EQ(holder.ask({"INCR", "n"}), ":1");
  EXPECT_EQ(holder.ask({"LOCK.RELEASE", "a", "1"}), "+OK");
  EXPECT_EQ(lines(waiter, {}, 2), ":2|:2|");
  EXPECT_TRUE(holder.ask({"LOCK.ACQUIRE", "a", "60000", "WAIT", "100"}).starts_with("-LOCKHELD"));
}

TEST_F(RedisCommands, RedissOwnCommandsTakeAGuard) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE l 60000", "INCR a GUARD l 1", "INCRBY a 2 GUARD l 1"}, 3),
            ":1|:1|:3|");
  for (const char* late :
       {"INCR a GUARD l 9", "INCRBY a 2 GUARD l 9", "DEL a GUARD l 9", "UNLINK b a GUARD l 9"})
    EXPECT_TRUE(lines(client, {late}, 1).starts_with("-FENCED")) << late;
  EXPECT_TRUE(lines(client, {"DEL a GUARD l x"}, 1).starts_with("-ERR"));
  EXPECT_TRUE(lines(client, {"INCR a b"}, 1).starts_with("-ERR wrong number of arguments for 'incr'"));
  EXPECT_EQ(lines(client, {"DEL a b GUARD l 1"}, 1), ":1|");
}

TEST_F(RedisCommands, LocksAreListed) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE a 60000 OWNER me", "LOCK.ACQUIRE a 60000 QUEUE 60000"}, 2),
            ":1|:2|");
  EXPECT_EQ(lines(client, {"LOCK.LIST LIMIT 1"}, 17),
            "*2|*2|$1|a|:1|*1|*14|$4|name|$1|a|$5|holds|:1|$5|token|:1|");
  client.receive(std::string("$5\r\nowner\r\n$2\r\nme\r\n$8\r\nlease-ms\r\n:60000\r\n$5\r\nslots\r\n:1\r\n$"
                             "7\r\nsession\r\n$0\r\n\r\n")
                     .size());
  EXPECT_EQ(lines(client, {"LOCK.LIST AFTER a 2"}, 3), "*2|*0|*0|");
}

TEST_F(RedisCommands, ALockIsWatched) {
  RawClient watcher(port_);
  RawClient other(port_);
  EXPECT_TRUE(watcher.send("LOCK.GET a SEEN 0 \"\"\r\n"));
  EXPECT_EQ(other.ask({"LOCK.ACQUIRE", "a", "60000", "OWNER", "me"}), ":1");
  EXPECT_EQ(lines(watcher, {}, 6), "*12|$5|token|:1|$5|owner|");
  EXPECT_EQ(lines(watcher, {}, 1), "$2|");
}

TEST_F(RedisCommands, APlaceInLineEndsWithItsConnectionUnlessSomebodyCanComeBack) {
  RawClient holder(port_);
  EXPECT_EQ(lines(holder, {"LOCK.ACQUIRE a 60000"}, 1), ":1|");
  {
    RawClient gone(port_);
    EXPECT_EQ(lines(gone, {"LOCK.ACQUIRE a 60000 QUEUE 60000", "LOCK.ACQUIRE a 60000 QUEUE 60000 KEY k"}, 2),
              ":2|:3|");
  }
  // Its place is left as soon as the node sees that the connection is gone.
  std::string left;
  for (int i = 0; i < 100 && !left.starts_with("-FENCED"); ++i)
    left = holder.ask({"LOCK.RENEW", "a", "2", "60000"});
  EXPECT_TRUE(left.starts_with("-FENCED")) << left;
  EXPECT_EQ(lines(holder, {"LOCK.RELEASE a 1", "LOCK.AWAIT a 3"}, 2), "+OK|:1|");
}

TEST_F(RedisCommands, NobodyRenewsWhatItHasJustReleased) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE a 60000", "LOCK.RENEW a 1 60000"}, 2), ":1|:1|");
  EXPECT_TRUE(lines(client, {"LOCK.RELEASE a 1", "LOCK.RENEW a 1 60000"}, 2).starts_with("+OK|-FENCED"));
}

TEST_F(RedisCommands, ALockEndsWithItsSession) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE worker 60000", "LOCK.ACQUIRE a 60000 GUARD worker 1"}, 2), ":1|:1|");
  EXPECT_EQ(lines(client, {"LOCK.RELEASE worker 1", "LOCK.GET a"}, 2), "+OK|$-1|");
}

TEST_F(RedisCommands, LeasesAreKeptAliveTogether) {
  RawClient client(port_);
  EXPECT_EQ(
      lines(client, {"LEASE.GRANT a 60000 OWNER me", "LEASE.GRANT b 60000", "LEASE.GRANT a 60000 KEY k"}, 2),
      ":1|:1|");
  EXPECT_TRUE(client.line().starts_with("-LOCKHELD me holds the lock"));
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE c 0 GUARD a 1", "LEASE.TTL c", "LEASE.TTL nobody"}, 3),
            ":1|:-1|:-2|");
  EXPECT_EQ(lines(client, {"LEASE.KEEPALIVE 90000 a 1 b 7 b 1"}, 4), "*3|:1|:0|:1|");
  const std::int64_t left = std::stoll(client.ask({"LEASE.TTL", "b"}).substr(1));
  EXPECT_GT(left, 60'000);
  EXPECT_LE(left, 90'000);
  EXPECT_EQ(lines(client, {"LEASE.REVOKE a 1", "LOCK.GET c", "LEASE.KEEPALIVE 90000 a 1"}, 4),
            "+OK|$-1|*1|:0|");
  EXPECT_TRUE(client.ask({"LEASE.KEEPALIVE", "90000", "a"}).starts_with("-ERR wrong"));
}

TEST_F(RedisCommands, ChangesMayDependOnALock) {
  RawClient client(port_);
  EXPECT_EQ(lines(client, {"LOCK.ACQUIRE a 60000", "SEQ.NEXT s CREATE GUARD a 1", "LOCK.RELEASE a 1"}, 3),
            ":1|:1|+OK|");
  EXPECT_EQ(client.ask({"SEQ.NEXT", "s", "GUARD", "a", "1"}),
            "-FENCED nothing was changed: the lock a is no longer held under token 1");
  EXPECT_EQ(client.ask({"SEQ.NEXT", "s"}), ":2");
}

}  // namespace
}  // namespace pawl::real
