"""Streams and sequential keys on real nodes."""

import concurrent.futures
import json
import shlex
import subprocess
import unittest

from api_fixture import VALUE_MAX, ApiTest, b64
from fixture import BIN, ClusterTest, nodes, wait_for


class Commands(ClusterTest):
    def cli(self, line, code=0, data=b""):
        return self.pawl(self.cluster.endpoints, *shlex.split(line), code=code, script=data)

    def shell(self, *lines):
        return self.cli("", data="\n".join(lines).encode()).splitlines()


class Cluster(ApiTest, Commands):
    def append(self, stream, *values, **options):
        return self.rest(f"POST /v1/streams/{stream}:append", {"values": list(map(b64, values))}, **options)

    def test_sequential_numbers_are_not_reused(self):
        for prefix, space in (("tasks/task_", ""), ("job_", ""), ("/tasks/task_", ""), ("job_", "--space q")):
            create = f"set {prefix} v --sequential {space}"
            lines = self.shell(*[f"{create} --idempotency-key '{prefix}{space}'"] * 2,
                               f"delete {prefix}0000000001 {space}", create,
                               f"{create} --min-number 50 --digits 3", f"get {prefix}050 {space}")
            self.assertEqual([line.removeprefix(prefix) for line in lines if not line.startswith("ok")],
                             ["0000000001", "0000000001", "0000000002", "050", "v"])

    def test_sequential_key_overwrites_nothing(self):
        for prefix in ("taken/", "taken_"):
            self.rest(f"PUT /v1/keys/{prefix}0000000001", b"mine")
            self.assertIn("0000000001 exists", self.cli(f"set {prefix} v --sequential", 1))
            self.assertEqual(self.rest(f"GET /v1/keys/{prefix}0000000001").body, b"mine")
            self.assertEqual(self.rest(f"PUT /v1/keys/{prefix}", b"v", sequential="true")["key"],
                             b64(f"{prefix}0000000002".encode()))

    def test_sequential_key_ends_with_its_session(self):
        lines = self.shell("lock e/session 60s", "set e/n_ v --sequential --session e/session", "unlock e/session")
        self.assertEqual(lines[1], "e/n_0000000001")
        self.rest("GET /v1/keys/e/n_0000000001", status=404)

    def test_keys_and_retries_choose_the_same_partition_on_every_node(self):
        self.rest("PUT /v1/streams/keyed", partitions=200)
        keyed = [self.append("keyed", b"a", b"", key="123456789", node=node) for node in self.cluster.nodes]
        self.assertEqual([(it["partition"], int(it["offset"])) for it in keyed],
                         [(0xE3069283 % 200, offset) for offset in (0, 2, 4)])
        self.assertEqual(len({self.append("keyed", b"b", idempotency_key="once", node=node).body
                              for node in self.cluster.nodes}), 1)
        self.assertEqual(sum(int(it["end_offset"]) for it in self.rest("GET /v1/streams/keyed")["partitions"]), 7)

    def test_read_waits_longer_than_one_poll(self):
        self.rest("PUT /v1/streams/waited")
        reads = [self.rpc("Store/ReadStream", node, stream="waited", wait_ms=50_000) for node in self.cluster.nodes]
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            follower = pool.submit(self.cli, "stream read waited --follow --limit 2")
            self.assertEqual(self.rest("GET /v1/streams/waited:read", wait_ms=1000)["records"], [])
            self.append("waited", b"a")
            self.assertEqual([[it.value for it in read.result().records] for read in reads], [[b"a"]] * 3)
            self.append("waited", b"b\n")
            self.assertEqual(follower.result(), "0 0\ta\n0 1\tb\\n\n")

    def test_retention(self):
        for stream, limit, first in (("sized", {"retention_bytes": 20}, "1"), ("aged", {"retention_ms": 50}, "3")):
            self.rest(f"PUT /v1/streams/{stream}", limit)
            for _ in range(3):
                self.append(stream, b"xy")
            wait_for(lambda: self.rest(f"GET /v1/streams/{stream}")["partitions"][0]["first_offset"] == first, stream)
            error = self.rest(f"GET /v1/streams/{stream}:read", offset=0, status=410, code="COMPACTED")
            self.assertEqual((error["revision"], self.append(stream, b"z")["offset"]), (first, "3"))

    def test_offset_commits_with_its_results(self):
        consume = ("transact stream append out x --record-key k and increment seen 1 "
                   "and stream commit in c 1 --if-offset 0")
        self.shell("stream create in", "stream create out --partitions 3", "stream append in a b", consume)
        self.assertIn("the consumer's offset is 1", self.cli(consume, 1))
        self.assertRegex("|".join(self.shell("stream read in --consumer c", "get seen", "stream read out")),
                         r"^0 1\tb\|1\|\d 0 k\tx$")
        self.assertEqual(self.shell("stream delete in", "stream create in", "stream describe in --consumer c",
                                    "stream list ou")[3:],
                         ["partition 0 first 0 end 0 bytes 0", "stream out partitions 3"])

    def test_a_stream_that_was_created_again_refuses_a_stale_commit(self):
        self.shell("stream create reborn", "stream append reborn a")
        commit = f"stream commit reborn c 1 --if-stream-id {self.rest('GET /v1/streams/reborn:read')['stream_id']}"
        self.shell(commit, "stream delete reborn", "stream create reborn", "stream append reborn b")
        self.assertIn("conflict", self.cli(commit, 1))
        self.assertEqual(self.shell("stream read reborn --consumer c"), ["0 0\tb"])

    def test_pages_are_bounded(self):
        self.rest("PUT /v1/streams/large")
        self.cli(f"stream append large --record-key {'k' * 4096}", data=b"\n" * 599 + b"last")
        self.rpc("Store/AppendStream", stream="large", values=[bytes(VALUE_MAX - 8)]).result()
        first = self.rpc("Store/ReadStream", stream="large").result()
        second = self.rpc("Store/ReadStream", stream="large", offset=first.next_offset).result()
        self.assertEqual([it.offset for it in (*first.records, *second.records)], list(range(601)))
        record = json.loads(self.cli("--format json stream read large --offset 599 --limit 1"))
        self.assertEqual(record["value"], "last")

    def test_bad_requests(self):
        self.rest("PUT /v1/streams/bad")
        invalid = {"status": 400, "code": "INVALID_ARGUMENT"}
        for body in ({}, {"batch": b64(b"\0\0\0\0\xff\0\0\0")}, {"values": [b64(bytes(VALUE_MAX - 7))]},
                     {"values": [""], "partition": 256}, {"values": [""], "key": b64(bytes(4097))}):
            self.rest("POST /v1/streams/bad:append", body, **invalid)
        for route in ("PUT /v1/streams/a%7D", "PUT /v1/streams/a?partitions=257", "GET /v1/keys?space=%23streams",
                      "PUT /v1/keys/a?min_number=1", "PUT /v1/keys/a?sequential=true&if_present=true"):
            self.rest(route, **invalid)
        self.rest("PUT /v1/streams/bad", partitions=2, status=409, code="ALREADY_EXISTS")
        self.rest("GET /v1/streams/bad:read", offset=1, status=400, code="FUTURE_REVISION")
        self.append("missing", b"v", status=404, code="NOT_FOUND")
        self.append("bad", b"v", partition=1, status=404, code="NOT_FOUND")
        token = self.rest("POST /v1/transactions:begin")["transaction"]
        for step in ({"delete_stream": {"stream": "bad"}}, {"set": {"key": b64(b"a/"), "sequential": True}}):
            self.rest("POST /v1/transactions:execute", {"transaction": token, "steps": [step]}, **invalid)

    def test_help(self):
        self.assertIn("stream trim STREAM OFFSET", self.cli("stream"))
        self.assertIn("--follow", self.cli("help stream read"))
        self.assertIn("no subcommand", self.cli("stream reed", 64))


class Restore(Commands):
    def test_numbers_and_offsets_are_suspended(self):
        self.cluster, backup = self.start(1), self.directory() / "backup"
        self.shell("stream create s", "stream append s a b", "stream commit s c 1", "set t/ v --sequential",
                   f"backup {backup}")
        self.cluster.kill()
        self.cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory(), 1)
        self.addCleanup(self.cluster.kill)
        node, = self.cluster.nodes
        subprocess.run([BIN / "pawld", "restore", "--into", node.data, backup], check=True, capture_output=True)
        node.start()
        self.assertEqual(self.cli("resume new-sequences new-spaces locks"), "suspended: sequential-keys streams\n")
        for line in ("stream append s c", "set t/ v --sequential"):
            self.assertIn("suspended after a restore", self.cli(line, 1))
        self.assertEqual(self.shell("set t/ v --sequential --min-number 90", "resume sequential-keys streams",
                                    "set t/ v --sequential", "stream append s c", "stream read s --consumer c"),
                         ["t/0000000090", "suspended: none", "t/0000000091", "partition 0 offset 2 count 1", "0 1\tb",
                          "0 2\tc"])


if __name__ == "__main__":
    unittest.main()
