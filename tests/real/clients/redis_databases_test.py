"""Databases 1 to 15, FLUSHDB, and the conditional writes of Redis 8.4."""

import threading
import unittest

from access_fixture import AccessTest
from fixture import ClusterTest, wait_for
from resp_client import Client

OK, SYNTAX = "+OK", "-ERR syntax error"
CALL = "return redis.call(unpack(ARGV))"
# With a = x and b = y before: a command, its reply in Redis 8.8, and the values of a, b and c afterwards.
CONDITIONAL = [
    ("SET a n IFEQ x", OK, "n y -"), ("SET a n IFEQ y", None, "x y -"), ("SET c n IFEQ x", None, "x y -"),
    ("SET a n IFEQ x GET", b"x", "n y -"), ("SET a n GET IFEQ y", b"x", "x y -"),
    ("SET a n IFNE x", None, "x y -"), ("SET a n IFNE y", OK, "n y -"), ("SET c n IFNE x", OK, "x y n"),
    ("SET a n IFNE x GET", b"x", "x y -"), ("SET a n IFNE y GET", b"x", "n y -"), ("SET c n IFNE x GET", None, "x y n"),
    ("SET a n IFNE key", OK, "n y -"), ("SET a n IFEQ GUARD", None, "x y -"), ("SET a n IFEQ x PXAT 1", OK, "- y -"),
    ("DELEX a", 1, "- y -"), ("DELEX c", 0, "x y -"),
    ("DELEX a IFEQ x", 1, "- y -"), ("DELEX a IFEQ y", 0, "x y -"), ("DELEX c IFEQ x", 0, "x y -"),
    ("DELEX a IFNE x", 0, "x y -"), ("DELEX a IFNE key", 1, "- y -"), ("DELEX c IFNE x", 0, "x y -"),
    ("MSETEX 2 a 1 c 2 EX 100", 1, "1 y 2"), ("MSETEX 2 a 1 b 2 XX", 1, "1 2 -"), ("MSETEX 2 a 1 c 2 XX", 0, "x y -"),
    ("MSETEX 2 c 1 a 2 NX", 0, "x y -"), ("MSETEX 2 c 1 c 2 NX PX 100000", 1, "x y 2"), ("MSETEX 1 a 1 NX", 0, "x y -"),
    ("MSETEX 2 a key b guard", 1, "key guard -"), ("MSETEX 2 a 1 b 2 EXAT 1", 1, "- - -"),
    ("MSETNX c 1 a 2", 0, "x y -"), ("MSETNX c 1 d 2", 1, "x y 1"),
]
INVALID = [
    ("SET a n XX IFEQ x", SYNTAX), ("SET a n IFNE y IFEQ x", SYNTAX), ("SET a n IFEQ", SYNTAX),
    ("DELEX a IFEQ", "-ERR wrong number of arguments for 'delex' command"), ("DELEX a IF x", "-ERR Invalid condition"),
    ("DELEX a IFDEQ 8c40219a46b9f81b", "-ERR digests are not supported"),
    ("MSETEX 0 a 1", "-ERR invalid numkeys value"), ("MSETEX 2 a 1 b", "-ERR wrong number of key-value pairs"),
    ("MSETEX 1 a 1 GET", SYNTAX), ("MSETEX 1 a 1 IFEQ x", SYNTAX), ("MSETEX 1 a 1 EX 9 KEEPTTL", SYNTAX),
    ("MSETEX 1 a 1 EX 0", "-ERR invalid expire time in 'msetex' command"),
    ("SELECT 16", "-ERR DB index is out of range"), ("SELECT -1", "-ERR DB index is out of range"),
    ("SELECT 01", "-ERR value is not an integer"), ("FLUSHDB now", SYNTAX),
]


def replies(client, commands):
    return client.pipeline(*commands.split(";"))


def fill(client, count):
    for first in range(0, count, 5000):
        keys = range(first, min(first + 5000, count))
        assert client.ask("MSET", *(word for key in keys for word in (f"k{key}", key))) == OK


class OneNode(ClusterTest):
    def setUp(self):
        self.node = self.start(1, lambda _: ["--groups", "4"]).nodes[0]
        self.client = self.connect()

    def connect(self):
        return self.enterContext(Client(self.node.resp))

    def replies(self, commands):
        return replies(self.client, commands)

    def test_conditional_writes_alone_in_a_transaction_and_in_a_script(self):
        ways = {"alone": lambda command: self.client.ask(*command.split()),
                "multi": lambda command: self.replies(f"MULTI;{command};EXEC")[-1][0],
                "script": lambda command: self.client.ask("EVAL", CALL, 0, *command.split())}
        for database in 0, 1:
            for way, run in ways.items():
                for command, reply, values in CONDITIONAL:
                    self.replies(f"SELECT {database};MSET a x b y;DEL c d")
                    got = run(command), b" ".join(it or b"-" for it in self.client.ask("MGET", "a", "b", "c")).decode()
                    self.assertEqual(got, (reply, values), f"{command} {way} in database {database}")
            for command, error in INVALID:
                self.assertRegex(ways["alone"](command), "^" + error, command)

    def test_conditional_writes_take_a_time_to_live_a_key_and_a_guard(self):
        for database in 0, 1:
            self.replies(f"SELECT {database};MSETEX 2 a 1 b 2 EX 5000;MSETEX 2 a 3 b 4 KEEPTTL;SET b 5 IFEQ 4 EX 9000")
            self.assertEqual([round(ttl, -3) for ttl in self.replies("TTL a;TTL b")], [5000, 9000])
            self.assertEqual(self.replies("MSETEX 2 c 1 d 2 NX KEY m;MSETEX 2 c 1 d 2 NX KEY m;SET c 2 IFNE 2 KEY s;"
                                          "SET c 2 IFNE 2 KEY s;DELEX c IFEQ 2 KEY x;DELEX c IFEQ 2 KEY x"),
                             [1, 1, OK, OK, 1, 1])
            for _ in range(2):
                self.assertEqual(self.replies("MULTI;DELEX d IFNE 0 KEY t;EXEC")[-1], [1])
            token = self.client.ask("LOCK.ACQUIRE", f"lock{database}", 60000)
            self.assertRegex(self.replies(f"DELEX a IFNE 0 GUARD lock{database} {token + 1}")[0], "^-FENCED ")
            self.assertEqual(self.replies(f"DELEX a IFNE 0 GUARD lock{database} {token}"), [1])

    def test_a_condition_sees_the_earlier_commands_of_its_transaction(self):
        results = self.replies("MULTI;SET a 1;DELEX a IFNE 2;MSETEX 2 a 3 b 4 NX;SET a 5 IFNE 3;INCR n;EXEC")[-1]
        self.assertEqual(results, [OK, 1, 1, None, 1])

    def test_no_conditional_write_replaces_a_sequence(self):
        self.client.ask("INCR", "s")
        for command in ("SET s 5 IFEQ 1", "SET s 5 IFNE 2", "DELEX s IFEQ 1", "DELEX s IFNE 2", "MSETEX 2 a 1 s 5",
                        "MSETEX 2 s 4 s 5 XX"):
            self.assertRegex(self.replies(command)[0], "^-WRONGTYPE ", command)
            self.assertRegex(self.replies(f"MULTI;{command};EXEC")[-1], "^-EXECABORT ", command)
        self.assertEqual(self.replies("MSETEX 2 a 1 s 5 NX;INCR s;EXISTS a"), [0, 2, 0])

    def test_databases_are_separate_and_a_flush_spares_the_others(self):
        self.pawl(self.node.grpc, "set", "--space", "1", "k", "own")
        self.replies("INCR n;SET k zero")
        for database in range(1, 16):
            self.assertEqual(self.replies(f"SELECT {database};EXISTS k n;SET k {database};INCR n;DECRBY n 3;SET n 7;"
                                          "INCR n;DBSIZE;KEYS *"), [OK, 0, OK, 1, -2, OK, 8, 2, [b"k", b"n"]])
        self.assertEqual(self.pawl(self.node.grpc, "get", "--space", "pawl.redis.15", "k"), "15")
        self.assertIn(b" db=15 ", self.client.ask("CLIENT", "INFO"))
        self.assertEqual(self.replies("SELECT 1;FLUSHDB ASYNC;GET k;DBSIZE;FLUSHDB;SELECT 2;GET k;RESET;GET k"),
                         [OK, OK, None, 0, OK, OK, b"2", "+RESET", b"zero"])
        self.assertRegex(self.client.ask("FLUSHDB"), "^-ERR FLUSHDB does not empty database 0")
        self.assertEqual(self.replies("INCR n;KEYS *;CONFIG GET databases"), [2, [b"k", b"n"], [b"databases", b"16"]])
        self.assertEqual(self.pawl(self.node.grpc, "get", "--space", "1", "k"), "own")

    def test_what_a_database_refuses(self):
        self.replies("SELECT 1;SET k 1")
        for command in "SEQ.NEXT s CREATE", "TS.NEXT t", "SEQ.LIST":
            self.assertRegex(self.replies(command)[0], "^-ERR sequences exist only in database 0")
        for command in "SEQ.NEXT s CREATE", "FLUSHDB", "SELECT 0", "SELECT 2":
            self.assertRegex(self.replies(f"MULTI;{command};EXEC")[-1], "^-EXECABORT ")
            self.assertRegex(self.client.ask("EVAL", CALL, 0, *command.split()), "^-ERR ")
        self.assertEqual(self.replies("MULTI;SELECT 1;KEYS *;DISCARD;MULTI;SELECT 1;GET k;EXEC")[-1], [OK, b"1"])

    def test_watch(self):
        other = self.connect()
        self.client.ask("SELECT", 1)
        for body in "", "SET j 1;", "EVAL return(1) 0;":
            for before, change, is_noticed in (
                    ("SET k 1", "SET k 1", True), ("PING", "SET k 1;DEL k", True), ("SET k 1", "FLUSHDB", True),
                    ("SET k 1", "EXPIRE k 1000", True), ("SET k 1", "SET j 2", False), ("PING", "FLUSHDB", False),
                    ("SET k 1", "SELECT 0;SET k 1;SELECT 2;SET k 1;FLUSHDB", False)):
                for between in "PING", "SELECT 3":
                    self.replies(f"SELECT 1;DEL k;{before};WATCH k")
                    replies(other, f"SELECT 1;{change}")
                    reply = self.replies(f"{between};MULTI;{body}EXEC")[-1]
                    self.assertIsInstance(reply, type(None) if is_noticed else list, (body, change, between))
        self.assertIsNone(self.client.pipeline(["WATCH", ""], "MULTI", "GET k", "EXEC")[-1])

    def test_keys_expire_and_watch_notices(self):
        self.replies("SELECT 1;SET k 1 PX 300;INCR k;WATCH k")
        wait_for(lambda: self.client.ask("DBSIZE") == 0, "the key does not expire")
        self.assertIsNone(self.replies("MULTI;SET k 1;EXEC")[-1])

    def test_scan_and_tracking(self):
        self.replies("INCR k1x;SELECT 1")
        fill(self.client, 250)
        cursor, found = 0, []
        while cursor != b"0":
            cursor, names = self.client.ask("SCAN", cursor, "MATCH", "k1*", "COUNT", 20)
            found += names
        self.assertEqual(found, sorted(b"k%d" % key for key in range(250) if str(key).startswith("1")))
        self.replies("HELLO 3;CLIENT TRACKING ON")
        self.assertEqual([self.client.ask("GET", "k7"), self.client.read()], [b"7", [b"invalidate", [b"k7"]]])

    def test_a_long_pipeline_of_large_values_is_answered_in_full(self):
        value = b"v" * 1_000_000
        self.client.pipeline("SELECT 1", ["SET", "k", value])
        self.assertEqual(self.client.pipeline(*["GET k"] * 70).count(value), 70)

    def test_a_flush_beyond_the_limit_of_one_range_deletion_goes_in_pages(self):
        def revision():
            return int(self.pawl(self.node.grpc, "get-space", "pawl.redis.1").split("revision")[1].split()[0])

        self.client.ask("SELECT", 1)
        fill(self.client, 110_000)
        before = revision()
        self.assertEqual(self.replies("DBSIZE;FLUSHDB;GET k99999;DBSIZE"), [110_000, OK, None, 0])
        self.assertEqual(revision() - before, 110)

    def test_a_flush_ends_while_a_client_creates_ascending_keys(self):
        writer, is_done = self.connect(), threading.Event()
        self.client.ask("SELECT", 1)
        fill(self.client, 5000)
        self.client.ask("SET", "z", "old")

        def write():
            writer.ask("SELECT", 1)
            for first in range(0, 400_000, 4000):
                writer.ask("MSET", *(word for key in range(first, first + 4000) for word in (f"n{key:07}", 1)))
                if is_done.is_set():
                    return

        thread = threading.Thread(target=write)
        thread.start()
        reply = self.client.ask("FLUSHDB")
        is_done.set()
        thread.join()
        self.assertEqual([reply, *self.replies("KEYS k*;GET z")], [OK, [], None])


class Configurations(ClusterTest):
    def connect(self, *flags):
        return self.enterContext(Client(self.start(1, lambda _: list(flags)).nodes[0].resp))

    def test_cluster_mode_has_one_database(self):
        self.assertEqual(replies(self.connect("--resp-mode", "cluster"), "SELECT 1;SELECT 0;CONFIG GET databases"),
                         ["-ERR SELECT is not allowed in cluster mode", OK, [b"databases", b"1"]])

    def test_the_flags_for_incr_do_not_apply(self):
        for flags in ("--resp-create", "no"), ("--resp-incr-keys", "yes"):
            self.assertEqual(replies(self.connect(*flags), "SELECT 1;INCR a;EVAL return(redis.call('incr','b')) 0"),
                             [OK, 1, 1])

    def test_a_flush_frees_a_full_quota(self):
        client = self.connect("--quota-mb", "1")
        client.ask("SELECT", 1)
        for batch in range(100):
            reply = client.ask("MSET", *(word for key in range(500) for word in (f"{batch}.{key}", 1)))
            if reply != OK:
                break
        self.assertRegex(reply, "^-QUOTAEXCEEDED ")
        self.assertEqual(replies(client, "FLUSHDB;SET k 1"), [OK, OK])

    def test_every_node_serves_a_database_without_redirecting(self):
        for node in self.start(3).nodes:
            with Client(node.resp) as client:
                client.pipeline("SEQ.REDIRECT ON", "SELECT 1")
                fill(client, 1500)
                self.assertEqual(replies(client, "INCR k1;MGET k1 k2;DBSIZE;KEYS k1499;FLUSHDB;EXISTS k1 k999"),
                                 [2, [b"2", b"2"], 1500, [b"k1499"], OK, 0])


class Rights(AccessTest):
    node_count = 1

    def log_in(self, user, *grant):
        client = self.redis()
        self.assertEqual(client.pipeline(["AUTH", self.add_user(user, *grant)], "SELECT 1"), [OK, OK])
        return client

    def test_rights_on_the_space_suffice_and_reach_no_further(self):
        client = self.log_in("cache", "read,write", "", "pawl.redis.1")
        self.assertEqual(replies(client, "INCR n;MGET n m;DBSIZE;KEYS *;FLUSHDB"), [1, [b"1", None], 1, [b"n"], OK])
        for body in "", "GET n;", "EVAL return(1) 0;", "DELEX n IFNE 0;":
            self.assertIsInstance(replies(client, f"WATCH n;MULTI;{body}EXEC")[-1], list, body)
            self.assertIsNone(replies(client, f"WATCH n;INCR n;MULTI;{body}EXEC")[-1], body)
        for database in 0, 2:
            for reply in replies(client, f"SELECT {database};GET n;SET n 1;DBSIZE;KEYS *;WATCH n;FLUSHDB")[1:]:
                self.assertRegex(reply, "^-NOPERM ")

    def test_other_rights_do_not_suffice(self):
        for user, grant, denied in (
                ("zero", ("admin", ""), "GET a/k;INCR a/k;FLUSHDB"),
                ("reader", ("read", "", "pawl.redis.1"), "INCR a/k;FLUSHDB"),
                ("part", ("read,write", "a/", "pawl.redis.1"), "DBSIZE;FLUSHDB;KEYS *;WATCH a/k b")):
            for reply in replies(self.log_in(user, *grant), denied):
                self.assertRegex(reply, "^-NOPERM ", user)


if __name__ == "__main__":
    unittest.main()
