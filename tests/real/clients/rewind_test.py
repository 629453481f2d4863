"""A sequence goes back only on request, and one that was created on purpose does not expire, on every port."""

import itertools
import json
import subprocess
import unittest

import grpc

from api_fixture import ApiTest, b64, error_in, request
from fixture import BIN
from resp_client import Client

# For a sequence at 5000: a change, and whether it could repeat a value.
CHANGES = [({"restart": 600}, True), ({"restart": 5000}, True), ({"increment": -1}, True),
           ({"max": 9000, "cycle": True}, True), ({"restart": 5001}, False), ({"increment": 7}, False)]


def words_of(fields, prefix=""):
    return [word for name, value in fields.items() for word in (prefix + name, str(value))[:1 if value is True else 2]]


class Ports(ApiTest):
    """Each way returns whether the alteration was made."""

    node_count = 1
    flags = ["--groups", "4"]
    names = (f"s{number}" for number in itertools.count())

    def setUp(self):
        self.redis = self.enterContext(Client(self.node.resp))

    def pawl(self, *words):
        return subprocess.run([BIN / "pawl", "--endpoints", self.node.grpc, "--format", "json", *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=90)

    def is_made(self, text):
        return "has reached 5000" not in str(text)

    def by_cli(self, name, fields):
        return self.is_made(self.pawl("alter-sequence", name, *words_of(fields, "--")))

    def by_cli_transaction(self, name, fields):
        return self.is_made(self.pawl("transact", "set", "other", "1", "and", "alter-sequence", name,
                                      *words_of(fields, "--")))

    def by_redis(self, name, fields):
        return self.is_made(self.redis.ask("SEQ.ALTER", name, *words_of(fields)))

    def by_multi(self, name, fields):
        return self.is_made(self.redis.pipeline("MULTI", " ".join(["SEQ.ALTER", name, *words_of(fields)]), "EXEC"))

    def by_rest(self, name, fields):
        return self.is_made(request(self.node, f"PATCH /v1/sequences/{name}", fields).body)

    def by_rest_transaction(self, name, fields):
        steps = [{"set": {"key": b64(b"other")}}, {"alter_sequence": {"name": name, **fields}}]
        return self.is_made(request(self.node, "POST /v1/transactions", {"steps": steps}).body)

    def by_interactive_transaction(self, name, fields):
        steps = [{"alter_sequence": {"name": name, **fields}}]
        response = request(self.node, "POST /v1/transactions:execute", {"begin": True, "steps": steps})
        if response.status == 200:
            self.rest("POST /v1/transactions:commit", {"transaction": response["part"]})
        return self.is_made(response.body)

    def by_grpc(self, name, fields):
        try:
            return bool(self.rpc("Sequencer/Alter", name=name, **fields).result())
        except grpc.RpcError as call:
            return self.is_made(error_in(call)[0].detail)

    def incarnation(self, name):
        return self.rest(f"GET /v1/sequences/{name}")["sequence"]["incarnation"]

    def test_only_a_rewind_repeats_values(self):
        ways = [getattr(self, it) for it in dir(self) if it.startswith("by_")]
        for way, (fields, repeats), rewind in itertools.product(ways, CHANGES, ({}, {"rewind": True})):
            with self.subTest(way=way.__name__, fields=fields, rewind=rewind):
                name = next(self.names)
                self.redis.ask("INCRBY", name, 5000)
                before, is_allowed = self.incarnation(name), bool(rewind) or not repeats
                self.assertEqual(way(name, fields | rewind), is_allowed)
                self.assertEqual(self.incarnation(name) != before, is_allowed)

    def test_a_step_forward_does_not_hide_the_last_value(self):
        self.redis.ask("INCRBY", "forward", 5000)
        self.assertEqual([self.by_redis("forward", {"restart": it}) for it in (9000, 5000, 5001)], [True, False, True])
        self.assertEqual(self.redis.ask("INCR", "forward"), 5001)

    def test_unused_and_cycling_sequences_are_exempt(self):
        self.redis.pipeline("SEQ.CREATE unused INITIAL 5000", "SEQ.CREATE cycling MAX 9000 CYCLE",
                            "SEQ.RESERVE cycling 5000")
        for name in "unused", "cycling":
            self.assertTrue(self.by_redis(name, {"restart": 600}))
            self.assertEqual(self.redis.ask("INCR", name), 600)

    def test_a_created_sequence_refuses_a_time_to_live(self):
        rows = [(["create-sequence @"], True), (["SEQ.CREATE @"], True), (["INCR @", "create-sequence @"], True),
                (["SEQ.CREATE @", "SEQ.ALTER @ RESTART 7"], True), (["create-sequence @ --expirable"], False),
                (["SEQ.CREATE @ EXPIRABLE"], False), (["INCR @"], False), (["next-sequence @ --create"], False),
                (["next-sequence @ --create --initial 7"], False), (["SEQ.NEXT @ CREATE INITIAL 7"], False)]
        for lines, is_permanent in rows:
            with self.subTest(lines):
                name = next(self.names)
                for words in (it.replace("@", name).split() for it in lines):
                    self.redis.ask(*words) if words[0].isupper() else self.pawl(*words).check_returncode()
                self.assertEqual("permanent" in json.loads(self.pawl("get-sequence", name).stdout), is_permanent)
                for command in ("EXPIRE", name, 900), ("EVAL", "return redis.call('pexpire', KEYS[1], 9e5)", 1, name):
                    self.assertEqual("permanent" in str(self.redis.ask(*command)), is_permanent)
                self.assertEqual(self.redis.ask("TTL", name) == -1, is_permanent)


if __name__ == "__main__":
    unittest.main()
