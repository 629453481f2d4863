"""What Redis strings do in pawl that redis_differential_test.py cannot compare with Redis."""

import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import ClusterTest, wait_for
from resp_client import Client

VALUE_MAX = 1536 * 1024


class OneNode(ClusterTest):
    def setUp(self):
        self.client = self.enterContext(Client(self.start(1, lambda _: ["--groups", "4"]).nodes[0].resp))

    def replies(self, commands):
        return self.client.pipeline(*commands.split(";"))

    def test_a_sequence_can_be_read_and_deleted_but_not_overwritten(self):
        self.assertEqual(self.replies("INCRBY s 12;STRLEN s;GETRANGE s 1 1;SETNX s 1;MSETNX k 1 s 1"),
                         [12, 2, b"2", 0, 0])
        for reply in self.replies("SET s 1;DECR s;APPEND s 1;INCRBYFLOAT s 1;MSET k 1 s 1"):
            self.assertRegex(reply, "^-WRONGTYPE ")
        self.assertRegex(self.client.ask("INCRBY", "s", 0), "^-ERR the count is 0")
        self.assertEqual(self.replies("GET k;GETDEL s;SET s x"), [None, b"12", "+OK"])
        self.assertRegex(self.client.ask("SEQ.NEXT", "s"), "^-WRONGTYPE ")

    def test_a_failing_command_aborts_its_transaction(self):
        self.assertRegex(self.replies("SET k x;MULTI;INCR s;SET j 1;INCR k;EXEC")[-1], "^-EXECABORT .*not an integer")
        self.assertRegex(self.replies("MULTI;MSETNX s 1 j 1;INCR k;EXEC")[-1], "^-EXECABORT .*not an integer")
        self.assertEqual(self.replies("EXISTS s j"), [0])

    def test_watch(self):
        for before, change in (("SET k 1", "SET k 1"), ("PING", "SET k 1;DEL k"), ("PING", "INCR k"),
                               ("INCR k", "DEL k;SET k 1"), ("SET k 1", "DEL k;INCR k")):
            self.assertIsNone(self.replies(f"DEL k;{before};WATCH k;{change};MULTI;SET j 1;EXEC")[-1], change)
            self.assertEqual(self.replies(f"DEL k;{before};WATCH k;SET k/x 1;MULTI;GET j;EXEC")[-1], [None])

    def test_keys_and_sequences_expire_and_watch_notices(self):
        for create in ("SET k 1", "INCR k"):
            self.assertEqual(self.replies(f"{create};PEXPIRE k 500;WATCH k;EXISTS k")[1:], [1, "+OK", 1])
            wait_for(lambda: self.client.ask("GET", "k") is None, "the name does not expire")
            self.assertIsNone(self.replies("MULTI;SET k 1;EXEC")[-1])

    def test_the_expiry_time_stays_put_on_an_idle_node(self):
        then = int(time.time()) + 100
        self.client.ask("SET", "k", 1, "EXAT", then)
        time.sleep(1.6)
        self.assertAlmostEqual(self.client.ask("EXPIRETIME", "k"), then, delta=1)

    def test_guards_and_idempotency_keys(self):
        token = self.client.ask("LOCK.ACQUIRE", "lock", 60000)
        self.assertEqual(self.replies(f"SET k a NX GUARD lock {token} KEY 1;APPEND k b KEY 2;" * 2 + "GET k"),
                         ["+OK", 2, "+OK", 2, b"ab"])
        for command in ("SET k c", "DEL k j", "EXPIRE k 0", "GETEX k", "INCR n"):
            self.assertRegex(self.replies(f"{command} GUARD lock {token + 1}")[0], "^-FENCED ")
        self.assertEqual(self.replies("SET KEY GUARD;MGET KEY k"), ["+OK", [b"GUARD", b"ab"]])
        self.assertEqual(self.replies("SET n 5;INCR n KEY 3;INCR n KEY 3"), ["+OK", 6, 6])
        self.assertRegex(self.replies(f"DECR n GUARD lock {token};DECR k GUARD lock {token}")[1], "^-ERR value is not")

    def test_oversize_input_changes_nothing_and_keeps_the_connection(self):
        value = bytes(range(256)) * (VALUE_MAX // 256)
        self.assertEqual(self.client.ask("SET", "k", value), "+OK")
        for reply in self.client.pipeline(["SET", "k", value + b"x"], ["SET", "k", value * 5], "APPEND k x",
                                          ["SETRANGE", "k", 2**63 - 1, "x"]):
            self.assertRegex(reply, f"^-ERR .*{VALUE_MAX}")
        self.assertRegex(self.client.ask("SET", "k" * 4097, 1), "^-ERR .*4096")
        self.assertRegex(self.replies("SET j abc;LCS k j")[1], "^-ERR .*too long")
        self.assertRegex(self.client.ask("MGET", "k", "k", "k"), "^-EXHAUSTED .*3 MiB")
        self.assertTrue(self.client.ask("GET", "k") == value)

    def test_listings_merge_keys_and_sequences(self):
        sequences = [b"n%02d" % i for i in range(40) if i % 13 < 6]
        keys = [b"n%02d" % i for i in range(40) if i % 13 >= 6] + [b"\x00", b"n03" + b"x" * 4093, b"\xff"]
        self.client.pipeline(*(["INCR", name] for name in sequences), *(["SET", name, 1] for name in keys))
        names = sorted(sequences + keys)
        self.assertEqual(self.replies("KEYS *;DBSIZE"), [names, len(names)])
        self.assertIn(b"db0:keys=%d,expires=2," % len(names), self.replies("EXPIRE n00 99;EXPIRE n06 99;INFO")[-1])
        for count in (1, 4, 100):
            cursor, found = 0, []
            while cursor != b"0":
                cursor, page = self.client.ask("SCAN", cursor, "COUNT", count)
                found += page
            self.assertEqual(found, names)
        slot = self.client.ask("CLUSTER", "KEYSLOT", "n06")
        self.assertEqual(self.client.ask("CLUSTER", "GETKEYSINSLOT", slot, 9), [b"n06"])

    def test_key_positions_and_tracking(self):
        self.assertEqual(self.replies("COMMAND GETKEYS MSET a 1 b 2;COMMAND GETKEYS LCS a b LEN"), [[b"a", b"b"]] * 2)
        self.assertEqual(self.replies("HELLO 3;CLIENT TRACKING ON;SET k v;STRLEN k")[-1], 1)
        self.assertEqual(self.client.read(), [b"invalidate", [b"k"]])


class ThreeNodes(ClusterTest):
    def test_pipelined_reads_of_large_values_through_a_follower(self):
        cluster = self.start(3)
        leader = cluster.leader_of("big", 60)
        follower = next(node for node in cluster.nodes if node is not leader)
        values = {f"big/{i}": bytes([i]) * 1_000_000 for i in range(8)}
        self.enterContext(Client(leader.resp)).pipeline(*(["SET", *pair] for pair in values.items()))
        wait_for(lambda: self.enterContext(Client(follower.resp)).ask("DBSIZE") == 8, "the follower lags")

        def count_correct(command):
            with Client(follower.resp) as client:
                client.pipeline(*["GET missing"] * 300)
                client.send([command % key for key in list(values) * 8])
                return sum(client.read() in (value, [value]) for value in list(values.values()) * 8)

        with ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(count_correct, ["GET %s", "MGET %s", "GETRANGE %s 0 -1"] * 2)), [64] * 6)

    def test_mget_never_sees_half_of_a_write_to_several_groups(self):
        writer, *readers = [self.enterContext(Client(node.resp)) for node in self.start(3).nodes]
        writes = [f"MSET a {i} b {i} c {i}" if i % 3 else "DEL a b c" for i in range(150)]
        seen = set()
        with ThreadPoolExecutor(1) as pool:
            written = pool.submit(writer.pipeline, *writes)
            while not written.done():
                seen.update(tuple(reader.ask("MGET", "a", "b", "c")) for reader in readers)
        self.assertEqual(set(written.result()), {0, 3, "+OK"})
        self.assertEqual({len(set(values)) for values in seen}, {1})

    def test_commands_keep_working_while_the_upgrade_is_finalized(self):
        cluster = self.start(3, lambda _: ["--bootstrap-level", "6"])
        client = self.enterContext(Client(cluster.nodes[2].resp))
        with ThreadPoolExecutor(1) as pool:
            finalized = pool.submit(self.pawl, cluster.endpoints, "upgrade", "finalize")
            while not finalized.done():
                self.assertEqual(client.pipeline("INCR s", "GET s", "TTL s", "KEYS *", "DEL s"),
                                 [1, b"1", -1, [b"s"], 1])
                self.assertEqual(client.pipeline("MSET a 1 b 2", "INCR a", "DEL a b"), ["+OK", 2, 2])
            finalized.result()
        self.assertIn("feature level 7; finalized", self.pawl(cluster.endpoints, "upgrade", "status"))


if __name__ == "__main__":
    unittest.main()
